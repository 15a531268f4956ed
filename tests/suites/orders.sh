# The example of docs/idempotency.md with PostgreSQL: its rules, an ordinary app around it, PgBouncer, and a page's orders during a crash and a power cut.
root=yes
jobs=(tests/system/orders/*.test.mjs)
builds=(release)
packages=(chromium iproute2 nftables procps util-linux curl openssl)
postgresql=17
! grep -q '^12' /etc/debian_version || postgresql=15
servers=(nginx pgbouncer "postgresql-$postgresql")
node_modules=(tests deploy/orders)
! wants faults || node_modules+=(tests/system/setup)

prepare() {
    npm run --silent --prefix deploy/orders build
}

run() {
    run_node_test "$1"
}
