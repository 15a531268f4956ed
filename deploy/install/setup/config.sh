# shellcheck shell=sh disable=SC2154,SC2016  # the other parts set the variables; the quoted text is for the agent
# Part of glbpd-setup: checks an existing gateway.json, and plans the next one in $work/gateway.json. It changes nothing.
# A new file begins as one of two templates. agent/setup/config_edit.c then applies the arguments, to a new file and an old one alike.

# The packages install a sample, which counts as missing.
is_configured() {
    $config_exists
}

uses_key_file() {
    has_word "$KEY" "$config_key_files"
}

# spreads_port PORT: the configuration has it in "ports".
spreads_port() {
    has_word "$1" "$config_spread_ports"
}

# Without its key, which this run may install, a file always has an error. plan_config finds any other.
check_existing_config() {
    is_configured || return 0
    if ! $config_is_readable || { [ -n "$config_error" ] && { [ -e "$KEY" ] || ! uses_key_file; }; }; then
        problem "$config_error. Correct $CONFIG first; glbpctl check-config $CONFIG lists all of its errors"
        $config_is_readable || stop_at_problems # other checks would name wrong causes
    elif [ -n "$key" ] && ! uses_key_file; then
        problem "--key is for $KEY, but $CONFIG does not use that file: correct the argument, or edit the file"
    elif $client && [ -z "$config_agent_url" ]; then
        problem "$CONFIG turns http.listen off, so nginx could not fetch the pool: set it to \"127.0.0.1:8080\""
    fi
}

# local_port PORT: prints it, or a higher one if another program has it. Only this host uses these ports, so hosts may differ.
local_port() {
    if programs_on tcp "$1" | grep -qvx glbpd; then local_port $(($1 + 100)); else echo "$1"; fi
}

print_site_check() {
    if [ "$scheme" = http ]; then
        echo "\"tcp://127.0.0.1:$site_port\""
    else
        echo "{ \"url\": \"tls://127.0.0.1:$site_port\", \"server_name\": \"$site_name\" }"
    fi
}

# The agent advertises its address on the route to the first peer. The others would not know it by that address if it differs from
# the one in --hosts, as when that is on loopback, and the host has several uplinks.
print_advertise() {
    [ -n "$own_ip" ] || return 0
    for ip in $others; do
        [ "$(source_for "$ip")" != "$own_ip" ] || continue
        printf ', "advertise": "%s"' "$own_ip"
        return
    done
}

# A wildcard admits later hosts too. It is used only for a domain that the site itself is in.
allowed_urls() {
    for name in $host_names; do
        case .$site_name:${name#*.} in
        *".${name#*.}":*.*) url_of "*.${name#*.}" ;;
        *) url_of "$name" ;;
        esac
    done | sort -u
}

# Where the host's own name allows it, nothing names this host, so the file stays right on a clone.
url_for_clones() {
    if [ "$(uname -n | cut -d . -f 1)" = "${own_name%%.*}" ]; then url_of '${HOSTNAME%%.*}'".${own_name#*.}"; else url_of "$own_name"; fi
}

# The peers are addresses, so that the agent finds the route to them.
print_template_start() {
    cat <<END
// Written by glbpd-setup, which keeps your own settings and comments. After an edit, run "glbpctl reload".
{
  "cluster": "${site_name%%.*}",
  "auth": { "keys": [ { "id": 1, "file": "$KEY" } ] },
  "transport": { "peers": [ "$(echo "${others# }" | sed 's/ /", "/g')" ]$(print_advertise) },
END
}

print_address_template() {
    print_template_start
    cat <<END
  "http": { "listen": "127.0.0.1:$(local_port 8080)", "admin_listen": "127.0.0.1:$(local_port 8081)" },
  "groups": [ {
    "name": "web",
    "port": $port,
    "checks": [
      "http://127.0.0.1:$port/health"
    ]
  } ]
}
END
}

print_client_template() {
    print_template_start
    cat <<END
  "url_allow": [ "$(allowed_urls | paste -s -d ' ' | sed 's/ /", "/g')" ],
  "http": {
    "listen": "127.0.0.1:$(local_port 8080)",
    "admin_listen": "\${ADMIN_ADDRESS:-127.0.0.1}:$(local_port 8081)",
    "url": "$(url_for_clones)",
    "limits": { "polls": 100, "streams": 100 }
  },
  "groups": [ {
    "name": "web", "url": "$(url_for_clones)",
    "checks": [ "/health" ]
  } ]
}
END
}

# edit_config NAME=VALUE…: reads the file on standard input. The key may not be installed yet.
edit_config() {
    key_for_now=$KEY
    if [ ! -e "$KEY" ] && [ -e "$work/key" ]; then
        key_for_now=$work/key
        chmod 400 "$key_for_now"
    fi
    judge edit-config key="$KEY" key_for_now="$key_for_now" to="$work/gateway.json" "$@"
}

# The check of the site comes with the address. If it is gone later, the owner has chosen that.
plan_config() {
    set -- new_peers="$new_peers" removed_peers="$removed_peers" site_port="$site_port"
    [ "$address" = none ] || set -- "$@" address="$address" site_ports="$site_ports"
    ! $for_address || is_set_up || set -- "$@" site_check="$(print_site_check)"
    ! $client || set -- "$@" url="$(url_of "$own_name")" url_for_clones="$(url_for_clones)" health_port="$port" \
        urls="$(for name in $host_names; do url_of "$name"; done | paste -s -d ' ')" pages="$pages" removed_pages="$(words "$removed_pages")"
    if is_configured; then
        edit_config "$@" <"$CONFIG"
    else
        if $client; then print_client_template; else print_address_template; fi >"$work/template"
        edit_config "$@" <"$work/template"
    fi
}

changes_config() {
    is_configured && [ -s "$work/changes" ]
}
