# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: reads the server blocks in the output of "nginx -T", which is in $work/nginx.

# Prints a line for each directive and each closing brace: the file, the line number and the words, separated by tabs.
# A directive that opens a block has "{" as its last word.
nginx_directives() {
    awk '
        function end_word() {
            if (word != "") words = words "\t" word
            word = ""
        }
        function end_directive(last) {
            end_word()
            print file "\t" number words last
            words = ""
        }
        /^# configuration file .*:$/ {
            file = substr($0, 22, length($0) - 22)
            number = 0
            word = words = quote = ""
            next
        }
        {
            number++
            gsub(/[\t\r]/, " ")
            for (i = 1; i <= length($0); i++) {
                c = substr($0, i, 1)
                if (c == "\\") word = word substr($0, i++, 2)
                else if (c == quote) quote = ""
                else if (quote != "") word = word c
                else if (c == " ") end_word()
                else if (c == ";") end_directive("")
                else if (c == "{" && word !~ /\$$/) end_directive("\t{")
                else if (word != "") word = word c
                else if (c == "#") break
                else if (c == "}") end_directive("\t}")
                else if (c == "\"" || c == "\047") quote = c
                else word = c
            }
            if (quote == "") end_word()
        }' "$work/nginx"
}

# Prints the directives of the http block's server blocks, also those that they include. Each line begins with its block's number.
server_directives() {
    nginx_directives | awk -F '\t' '
        function include(pattern,    i) {
            if (pattern !~ /^\//) pattern = base pattern
            gsub(/[.+(){}|^$]/, "\\\\&", pattern)
            gsub(/\*/, "[^/]*", pattern)
            gsub(/\?/, "[^/]", pattern)
            for (i = 1; i <= files; i++)
                if (paths[i] ~ "^" pattern "$" && !reading[i]) walk(i)
        }
        function walk(file,    i, n, field) {
            reading[file] = 1
            for (i = 1; i <= count[file]; i++) {
                n = split(lines[file, i], field, "\t")
                if (context == "/http" && field[3] == "server") block++
                if (field[n] == "{") context = context "/" field[3]
                else if (field[n] == "}") sub(/\/[^\/]*$/, "", context)
                if (field[3] == "include") include(field[4])
                else if (context == "/http/server") print block "\t" lines[file, i]
            }
            reading[file] = 0
        }
        $1 != paths[files] { paths[++files] = $1 }
        { lines[files, ++count[files]] = $0 }
        END {
            base = paths[1]
            sub(/[^\/]*$/, "", base)
            walk(1)
        }'
}

# narrow_listens PORT: quotes the "listen" lines that keep the virtual address from reaching the site's server block on that port.
#
# nginx chooses among the blocks that list a connection's own address, or if there are none, among those that list no address.
# Only then does it compare names, and it prefers an exact name to a wildcard.
# If no block has the site's name, any block on an IPv4 address other than loopback may be the site's, unless it has a name of its own.
narrow_listens() {
    server_directives | awk -F '\t' -v port="$1" -v site_port="$site_port" -v address="$address" -v site="$site_name" '
        function is_site(name) {
            name = tolower(name)
            if (name == tolower(site) || name == "." tolower(site)) return 1
            if (name !~ /^[a-z0-9_.*-]+$/) return 0
            sub(/^\./, "*.", name)
            gsub(/\./, "[.]", name)
            sub(/\*/, ".+", name)
            return tolower(site) ~ "^" name "$"
        }
        function add_listen(endpoint, text,    host) {
            if (endpoint ~ /^[0-9]+$/) endpoint = "*:" endpoint
            if (endpoint !~ /:[0-9]+$/) endpoint = endpoint ":80"
            host = endpoint
            if (endpoint ~ /^unix:/ || !sub(":" port "$", "", host)) return
            if (host == "0.0.0.0") host = "*"
            if (host ~ /^(127\.|localhost$|\[::1\]$)/ && port != site_port) return
            if (host == address) wanted = address
            if (host == "[::]" && text ~ / ipv6only=off/) dual_stack = 1
            hosts[++n] = host
            blocks[n] = $1
            quotes[n] = "\"" text "\" (" $2 ":" $3 ")"
        }
        function is_reached(host) {
            return host == wanted || (wanted == "*" && host == "[::]" && dual_stack)
        }
        BEGIN { wanted = "*" }
        $4 == "server" { unbound[$1] = 1 }
        $4 == "server_name" {
            for (i = 5; i <= NF; i++) {
                if (tolower($i) == tolower(site)) exact[$1] = 1
                if (is_site($i)) named[$1] = 1
                else if ($i != "_" && $i !~ /^~/) has_other_name[$1] = 1
            }
        }
        $4 == "listen" {
            delete unbound[$1]
            text = $4
            for (i = 5; i <= NF; i++) text = text " " $i
            if (text !~ / quic( |$)/) add_listen($5, text) # QUIC uses UDP
        }
        END {
            for (block in unbound) # without "listen", a block has port 80 of all addresses
                if (port == 80) { hosts[++n] = "*"; blocks[n] = block }
            for (i = 1; i <= n; i++)
                if (blocks[i] in exact) has_exact = 1
            for (i = 1; i <= n; i++) {
                if (has_exact && !(blocks[i] in exact)) delete named[blocks[i]]
                if (is_reached(hosts[i])) reached[blocks[i]] = 1
                if (blocks[i] in named) has_name = 1
                if (blocks[i] in named && is_reached(hosts[i])) exit
            }
            for (i = 1; i <= n; i++) {
                if (has_name) is_cause = wanted == address ? hosts[i] == address : blocks[i] in named
                else if (blocks[i] in has_other_name) is_cause = 0
                else is_cause = port == site_port && !(blocks[i] in reached) && hosts[i] !~ /^(\*|127\.|localhost$|\[)/
                if (is_cause) printf "%s%s", causes++ ? ", " : "", quotes[i]
            }
        }'
}
