# Builds images without a registry, from this machine's .NET and libraries. They have the paths and settings of the two Dockerfiles.
# Sourced by bash, after machines.sh.

publish() {
    RunAnalyzers=false PublishReadyToRun=true dotnet publish "$1" -c Release --use-current-runtime --self-contained false \
        -o "$work/root$2" -v quiet --nologo || fail "dotnet publish $1"
}

# image NAME CONFIG: prints an entry of the archive's manifest. All images share one layer.
image() {
    printf '{"architecture":"%s","os":"linux","config":{%s},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
        "$(dpkg --print-architecture)" "$2" "$layer" > "$work/images/$1.json"
    printf '{"Config":"%s.json","RepoTags":["%s:test"],"Layers":["layer.tar"]}' "$1" "$1"
}

# Writes $work/images.tar, as 'docker save' would, with hypertoken:test, shop:test and pause:test, which holds a pod's namespaces.
make_images() {
    local root=$work/root dotnet layer
    dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")")
    mkdir -p "$root"/{data,etc,tmp,usr/share/dotnet} "$work/images"
    publish src/HyperToken.Node /app
    publish src/samples/Shop /shop
    cp -r "$dotnet"/{host,shared} "$root/usr/share/dotnet"
    cp "$(command -v sleep)" "$root/sleep"
    {
        ldd "$root"/{sleep,app/hypertoken} "$dotnet"/shared/*/*/*.so 2> /dev/null || true
        ldconfig -p | grep -E 'lib(ssl|crypto)\.so\.3 '
    } | grep -oE ' /(usr/)?lib[^ ]+\.so[^ ]*|/lib64/ld[^ ]+' | sort -u | xargs -I {} cp -L --parents {} "$root"
    chown 1654 "$root/data"
    tar -C "$root" -cf "$work/images/layer.tar" .
    layer=$(sha256sum < "$work/images/layer.tar" | cut -c 1-64)

    local env='"PATH=/app","DOTNET_gcServer=0","DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1"'
    local both='"User":"1654","Healthcheck":{"Test":["CMD","hypertoken","health"],"Interval":5000000000,"StartPeriod":60000000000}'
    printf '[%s,%s,%s]' \
        "$(image hypertoken "$both"',"WorkingDir":"/data","Entrypoint":["hypertoken"],"Env":['"$env"',"HYPERTOKEN_LISTEN=0.0.0.0:3000"]')" \
        "$(image shop "$both"',"WorkingDir":"/shop","Entrypoint":["/shop/Shop"],"Env":['"$env"',"HYPERTOKEN_LISTEN=0.0.0.0:8080"]')" \
        "$(image pause '"Entrypoint":["/sleep","infinity"]')" > "$work/images/manifest.json"
    (cd "$work/images" && tar -cf ../images.tar -- *)
    rm -r "$work/images"
}
