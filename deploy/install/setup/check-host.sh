# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: checks this host's tools, ports and BFF. It changes nothing.

has() {
    [ -x "$(command -v "$1")" ]
}

# need PROGRAM PACKAGE
need() {
    has "$1" || problem "$1 is missing: install the package $2"
}

check_tools() {
    has systemctl || unsupported_layout "this host has no systemd"
    need glbpctl glbpd
    need curl curl
    need ip "iproute2 (or iproute)"
    need ss "iproute2 (or iproute)"
    need ps "procps (or procps-ng)"
    ! $client || need openssl openssl
    ! $client || need cmp diffutils
}

# On a full disk, a program's output would be lost, and the next check would name a wrong cause.
check_room() {
    head -c 256K /dev/zero >"$work/room" 2>/dev/null || die_without_room
    rm "$work/room"
}

check_own_health_port() {
    owner=$(programs_on tcp "$port" | head -n 1)
    [ -z "$owner" ] || problem "$owner has TCP port $port: choose a free port, and pass it as --port on all hosts"
}

check_agent_port() {
    owner=$(programs_on udp 3222 | grep -vx glbpd | head -n 1)
    [ -z "$owner" ] || is_configured || unsupported_layout "$owner has UDP port 3222, so the agents need another"
}

# Prints nothing while the health route is unknown.
health_port() {
    after_colon=${health##*:}
    echo "${after_colon%%/*}"
}

# Prints the systemd unit of the process that listens on the health route's port.
bff_unit() {
    pid=$(listeners tcp "$(health_port)" | sed -n '1s/.*pid=\([0-9]*\).*/\1/p')
    [ -z "$pid" ] || ps -o unit:256= -p "$pid" | tr -d ' '
}

# A wrong unit would go unnoticed until a restart fails requests.
check_unit() {
    owner=$(bff_unit)
    case $owner in
    "$unit.service" | docker.service | containerd.service) ;;
    user@*)
        problem "the BFF runs in a user's own systemd, whose restarts the host's systemd does not see: pass --unit none"
        return
        ;;
    *.service)
        problem "the BFF runs in $owner, not in $unit.service: pass --unit ${owner%.service}"
        return
        ;;
    esac
    systemctl --quiet is-active "$unit" ||
        problem "$unit.service is not running: pass the unit that runs the BFF as --unit, or none"
}

# ask_bff URL FILE: as nginx will. Prints the status, and saves the body.
ask_bff() {
    : >"$2"
    as_agent request --write-out '%{http_code}' --output "$2" -H "Host: $authority" -H "X-Forwarded-Proto: $scheme" "$1" || true
}

# A single-page app's server returns the page for any unknown path. Other servers may have a catch-all route too.
check_health_route() {
    [ "$(ask_bff "$health-no-such-route" "$work/other")" = "$status" ] &&
        [ "$(cksum <"$work/health")" = "$(cksum <"$work/other")" ] || return 0
    if grep -Eqis '<!doctype html|<html' "$work/health"; then
        problem "$health returns the same HTML page as any other path: pass the BFF's health route as --health"
    else
        note "$health returns the same response as any other path, so the BFF may have no health route yet." \
            "Add one, as health.md shows, or pass it as --health."
    fi
}

# An earlier --health stays in force when the BFF gets glbpGateway().
note_other_health_route() {
    usual=http://127.0.0.1:$(health_port)/health
    [ "$(ask_bff "$usual" "$work/usual")" != "$(ask_bff "$usual-no-such-route" "$work/other")" ] || return 0
    note "the agent checks $health, but the BFF also has the route /health. If that one tests what the BFF needs," \
        "as the option ready of glbpGateway() does, pass --health $usual."
}

check_bff() {
    status=$(ask_bff "$health" "$work/health")
    case $status in
    2??) check_health_route ;;
    000) problem "$health does not respond: start the BFF, or pass its health route as --health" ;;
    *) problem "$health returns $status: pass a route that returns 200 as --health; health.md shows how to add one" ;;
    esac
    [ "$unit" = none ] || check_unit
}

# The forwarder spreads only TCP, so HTTP/3 connections stay with the address's holder, and break when the address moves.
note_http3() {
    [ "$scheme" = https ] || return 0
    owner=$(programs_on udp "$site_port" | head -n 1)
    [ -z "$owner" ] || note "$owner listens on UDP port $site_port, probably for HTTP/3. Turn HTTP/3 off:" \
        "with it, browsers can send a POST twice when the host that holds the site's address is drained."
}
