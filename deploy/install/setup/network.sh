# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: looks at ports and sends requests.

# Sites often turn curl away by its name, which says nothing about their users.
BROWSER='Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0 glbpd-setup'

# request CURL_ARGUMENT…: as a browser. It ignores root's .curlrc and proxies.
request() {
    curl -q --noproxy '*' --silent --max-time 5 --user-agent "$BROWSER" "$@"
}

# get CURL_ARGUMENT…: discards the body.
get() {
    request --output /dev/null "$@"
}

# status_of CURL_ARGUMENT…: prints the HTTP status, or 000 without a response.
status_of() {
    get --write-out '%{http_code}' "$@" || true
}

# as_agent request|get|status_of CURL_ARGUMENT…
as_agent() {
    "$@" --user-agent "$agent_user_agent"
}

# ss reads the descriptors of every process to name the programs, which is slow on a busy host. So it runs once.
record_listeners() {
    ss -Hlnp --tcp --udp >"$work/listeners"
}

# listeners tcp|udp PORT: prints the lines of ss, as they were before any change.
listeners() {
    awk -v protocol="$1" -v port=":$2\$" '$1 == protocol && $5 ~ port' "$work/listeners"
}

# Reads lines of ss, and prints the names of their programs, one on each line.
program_names() {
    sed 's/^[^"]*$/"a program"/; s/[^"]*"\([^"]*\)".*/\1/' | sort -u
}

# programs_on tcp|udp PORT
programs_on() {
    listeners "$1" "$2" | program_names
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
