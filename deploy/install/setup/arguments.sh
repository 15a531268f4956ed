# shellcheck shell=sh disable=SC2034  # the other parts read the variables
# Part of glbpd-setup: reads the command line into variables that are named like the options.

OCTET='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
IPV4="($OCTET\\.){3}$OCTET"
IPV6='\[?[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\]?'
NAME='[A-Za-z0-9][A-Za-z0-9._-]*'
PORT='([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])'
HEALTH_URL="http://(127\\.0\\.0\\.1|localhost):$PORT/[A-Za-z0-9._/-]*"

site='' hosts='' address='' unit='' key='' health='' port='' pages='' removed_hosts='' removed_pages='' only_check=false client=false
for_address=false # --address is given, even as none

# matches TEXT PATTERN: as a whole, even if the text has several lines.
matches() {
    printf %s "$1" | grep -Eqzx -- "$2"
}

# expect OPTION VALUE PATTERN DESCRIPTION
expect() {
    matches "$2" "$3" || problem "$1 needs $4${2:+, not \"$2\"}"
}

# Browsers, DNS and nginx know an international name only in its ASCII form. A pasted space that does not break looks like none.
check_ascii() {
    for pair in "--site $site" "--hosts $hosts" "--page $pages" "--remove-host $removed_hosts" "--remove-page $removed_pages"; do
        matches "$pair" '[[:print:][:space:]]*' ||
            problem "${pair%% *} has a character that is not ASCII in \"${pair#* }\". Write an international name as it is in DNS," \
                "such as xn--bcher-kva.example.com, which the command idn2 prints. Otherwise, type the argument again"
    done
}

# as_list TEXT: commas or white space separate the items, and may follow the last.
as_list() {
    printf %s "$1" | tr -s ',[:space:]' , | sed 's/^,//; s/,$//'
}

# expect_ipv4 OPTION VALUE PATTERN DESCRIPTION: the command checks and configures only IPv4.
expect_ipv4() {
    if matches "$2" "(.*[/,])?$IPV6([:/,].*)?"; then
        problem_or_by_hand "$1 needs $4, not the IPv6 address in \"$2\""
    else
        expect "$@"
    fi
}

validate_health() {
    wanted='a URL on this host, such as http://127.0.0.1:3000/health'
    if ! matches "$health" "$HEALTH_URL" && matches "$health" "https://.*|(http://)?unix:.*|http://($IPV4|$IPV6|$NAME):$PORT/[A-Za-z0-9._/-]*"; then
        problem_or_by_hand "--health needs $wanted, with plain HTTP at that address, not \"$health\""
    else
        expect --health "$health" "$HEALTH_URL" "$wanted"
    fi
}

set_option() {
    case $1 in
    --site) site=$2 ;;
    --hosts) hosts=$2 ;;
    --address) address=$2 for_address=true ;;
    --unit) unit=${2%.service} ;;
    --key) key=$2 ;;
    --health) health=$2 ;;
    --port) port=$2 ;;
    --page) pages=${pages:+$pages,}$2 ;;
    --remove-host) removed_hosts=$removed_hosts,$2 ;;
    --remove-page) removed_pages=$removed_pages,$2 ;;
    *) die "unknown argument '$1'; see glbpd-setup --help" ;;
    esac
}

validate_address() {
    expect_ipv4 --address "$address" "$IPV4|none" "an unused IPv4 address such as 10.0.0.101, or none in a cloud"
}

validate_address_options() {
    expect_ipv4 --site "$site" "https?://$NAME(:$PORT)?/?" "a URL without a path, such as https://shop.example.com"
    expect_ipv4 --hosts "$hosts" "$NAME(,$NAME)*" "a list of names or IPv4 addresses, such as 10.0.0.1,10.0.0.2"
    validate_address
    [ -z "$pages" ] || problem "--page needs --client"
    [ -z "$removed_pages" ] || problem "--remove-page needs --client"
}

# Browsers write an origin in lower case, without a slash, and without its scheme's usual port.
normalize_origins() {
    echo "$1" | tr '[:upper:]' '[:lower:]' | sed -E 's#/(,|$)#\1#g; s#(https://[^:,]*):443(,|$)#\1\2#g; s#(http://[^:,]*):80(,|$)#\1\2#g'
}

validate_client_options() {
    site=$(normalize_origins "$site") pages=$(normalize_origins "$pages") removed_pages=$(normalize_origins "$removed_pages")
    hosts=$(echo "$hosts" | tr '[:upper:]' '[:lower:]') removed_hosts=$(echo "$removed_hosts" | tr '[:upper:]' '[:lower:]')
    host="([a-z0-9][a-z0-9-]*\\.)*[a-z0-9-]*[a-z][a-z0-9-]*(=$IPV4)?" origin="[a-z][a-z-]*://$NAME(:$PORT)?"
    expect --site "$site" "https://$NAME(:$PORT)?" "an HTTPS URL without a path, such as https://shop.example.com"
    expect --hosts "$hosts" "$host(,$host)*" "a list of DNS names, such as bff-1,bff-2 or bff-1=10.0.0.1,bff-2=10.0.0.2"
    [ -z "$pages" ] || expect --page "$pages" "$origin(,$origin)*" "a list of origins, such as https://shop.example.com,https://www.example.com"
    [ -z "$removed_pages" ] || expect --remove-page "$removed_pages" "$origin(,$origin)*" "a list of origins, such as https://www.example.com"
    if $for_address; then
        validate_address
    else
        [ -z "$port" ] || problem "--port needs --address, which may be none"
        address=none
    fi
}

# The values are written into nginx's and the agent's files, so they may have no character that is special there.
validate_options() {
    if $client; then validate_client_options; else validate_address_options; fi
    [ -z "$removed_hosts" ] ||
        expect --remove-host "$removed_hosts" "$NAME(=$IPV4)?(,$NAME(=$IPV4)?)*" "a host as in --hosts, such as bff-3 or 10.0.0.3"
    expect --unit "$unit" '[A-Za-z0-9][A-Za-z0-9._@-]*' "the name of the BFF's systemd unit, or none"
    [ -z "$health" ] || validate_health
    [ -z "$port" ] || expect --port "$port" "$PORT" "a number from 1 to 65535"
    [ "$key" != - ] || [ ! -t 0 ] || problem "--key - reads standard input: add <FILE to the command"
}

# Sets scheme, authority, site_name, site_port, and site_ports, which the virtual address serves.
split_site() {
    site=${site%/}
    scheme=${site%%:*}
    authority=${site#*//}
    case $scheme:$authority in
    https:*:443 | http:*:80) authority=${authority%:*} ;;
    esac
    site=$scheme://$authority
    site_name=${authority%:*}
    case $scheme:$authority in
    *:*:*) site_port=${authority#*:} site_ports=${authority#*:} ;;
    https:*) site_port=443 site_ports='80, 443' ;;
    *) site_port=80 site_ports=80 ;;
    esac
}

read_arguments() {
    [ $# -gt 0 ] || die "--site, --hosts, --unit, --key, and --client, --address or both are needed; see glbpd-setup --help"
    while [ $# -gt 0 ]; do
        case $1 in
        -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' "$0" && exit ;;
        --check) only_check=true ;;
        --client) client=true ;;
        --*=*) set_option "${1%%=*}" "${1#*=}" ;;
        *)
            set_option "$1" "${2:-}"
            case ${2:-} in '' | --*) die "$1 needs a value; see glbpd-setup --help" ;; esac
            option=$1
            shift
            while [ "$option" = --hosts ] && matches "${2:-}" '[^-].*'; do # the list may also be separate words
                hosts=$hosts,$2
                shift
            done
            ;;
        esac
        shift
    done
    hosts=$(as_list "$hosts") pages=$(as_list "$pages") removed_hosts=$(as_list "$removed_hosts") removed_pages=$(as_list "$removed_pages")
    check_ascii
    stop_at_problems
    validate_options
    stop_at_problems
    split_site
}
