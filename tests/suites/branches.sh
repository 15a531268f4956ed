# Coverage gates: the branches of proto/, and the lines that the fuzz corpora reach.
phase=compute
cases=no
targets=(spec-protocol unit-group unit-wire glbp-scenario fuzz-{hello,slice,resign,relay,envelope,group,config,state})
builds=("coverage ${targets[*]}")
packages=(gcovr nodejs)

run() {
    local status=0
    tests/coverage corpora build/coverage || status=1
    tests/coverage branches build/coverage || status=1
    return $status
}
