# Writes to kept rooms before and during a replacement of all relays, and reads them afterwards. Sourced by bash, after machines.sh.
require node
room_log=$work/logs/rooms
pages=(ip netns exec "$net" node docker/testbed/rooms.mjs)

# fill_rooms RELAY…
fill_rooms() {
    : > "$room_log"
    "${pages[@]}" fill "$room_log" "$@" || fail "the rooms cannot be filled"
}

# while_writing_rooms FUNCTION RELAY…
while_writing_rooms() {
    local writer
    "${pages[@]}" write "$room_log" "${@:2}" &
    writer=$!
    "$1"
    kill "$writer" || true

    # The check of the rooms still has to tell a passing fault from a loss.
    writer_status=0
    wait "$writer" || writer_status=$?
}

# check_rooms STEP RELAY…
check_rooms() {
    local result
    result=$("${pages[@]}" check "$room_log" "${@:2}") || fail "$1: $result"
    say "$1: $result"
    [ "$writer_status" -eq 0 ] || fail "$1: pages have missed state during the replacement"
}
