# Ten minutes of faults in five real hosts, while clients send requests.
root=yes
timed=(all)
cases=no
builds=(release)
packages=(nodejs iproute2 nftables procps)

run() {
    check "ten minutes of faults" tests/system/cluster/chaos --minutes 10 --nodes 5 --seed 7
}
