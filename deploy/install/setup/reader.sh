# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: asks "glbpctl for-setup", which reads nginx's files, gateway.json and the agent's state.
# agent/setup/README.md lists its questions, and the variables that they set.

# learn QUESTION [NAME=VALUE…]: sets the variables. False if there is no answer, with the reason in $work/error.
learn() {
    facts=$(glbpctl for-setup "$@" 2>"$work/error") && eval "$facts"
}

must_learn() {
    learn "$@" || die "$(cat "$work/error")"
}

# judge QUESTION [NAME=VALUE…]: reports the findings, and records the changes that the answer plans.
judge() {
    glbpctl for-setup "$@" >"$work/findings" 2>"$work/error" || die "$(cat "$work/error")"
    while read -r kind text; do
        case $kind in
        note) note "$text" ;;
        layout) problem_or_by_hand "$text" ;;
        change) printf '  %s\n' "$text" >>"$work/changes" ;;
        restart) needs "restart-$text" ;;
        *) problem "$text" ;;
        esac
    done <"$work/findings"
}

# about_nginx must_learn|judge QUESTION [NAME=VALUE…]: after read_nginx.
about_nginx() {
    "$@" site="$site" site_name="$site_name" site_port="$site_port" address="$address" \
        host_names="$host_names" own_name="$own_name" health_port="$(health_port)" nginx="$nginx_version" <"$work/nginx"
}

read_config() {
    must_learn config-facts file="$CONFIG" sample="$SHARE/gateway.json"
}

read_status() {
    must_learn status-facts
}
