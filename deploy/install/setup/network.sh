# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: looks at ports and sends requests.

# request CURL_ARGUMENT…: ignores root's .curlrc and proxies.
request() {
    curl -q --noproxy '*' --silent --max-time 5 "$@"
}

# get CURL_ARGUMENT…: discards the body.
get() {
    request --output /dev/null "$@"
}

# status_of CURL_ARGUMENT…: prints the HTTP status, or 000 without a response.
status_of() {
    get --write-out '%{http_code}' "$@" || true
}

# listeners tcp|udp PORT
listeners() {
    ss -Hlnp "--$1" "sport = :$2"
}

# programs_on tcp|udp PORT: prints their names, one on each line.
programs_on() {
    listeners "$1" "$2" | sed 's/^[^"]*$/"a program"/; s/[^"]*"\([^"]*\)".*/\1/' | sort -u
}

# within SECONDS COMMAND…: repeats the command until it succeeds.
within() {
    deadline=$(($(date +%s) + $1))
    shift
    until "$@"; do
        [ "$(date +%s)" -lt $deadline ] || return 1
        sleep 0.3
    done
}
