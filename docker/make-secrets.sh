#!/bin/sh
# Makes the network secret and the admin token that the files for Compose, Swarm and Kubernetes need. It keeps those that exist.
#   docker/make-secrets.sh [FOLDER]     the default is docker/secrets
set -eu
folder=${1:-$(dirname "$0")/secrets}

# The containers run as another user, who must be able to read the files. So it is the folder that keeps other accounts out.
mkdir -p "$folder"
chmod 700 "$folder"
for file in "$folder/network-secret" "$folder/admin-token"; do
    if [ ! -s "$file" ]; then
        secret=$(openssl rand -hex 32)
        echo "$secret" > "$file"
        chmod 644 "$file"
    fi
done
