add_library(glbp-proto STATIC
    core.c err.c event.c grace.c text.c types.c view.c
    group/balance.c group/claim.c group/due.c group/election.c group/fetch.c group/gather.c group/hello.c
    group/helpers.c group/liveness.c group/member.c group/pool.c group/probe.c group/receive.c group/relay.c group/self.c
    group/sender.c group/spread.c group/stall.c group/table.c group/url.c group/verify.c group/weight.c
    group/drain.c group/evict.c group/expiry.c group/latency.c group/panic.c group/ramp.c group/reach.c group/seek.c
    wire/bytes.c wire/envelope.c wire/field.c wire/keychain.c wire/message.c wire/mp.c wire/pack.c
    wire/reject.c wire/replay.c wire/slice.c wire/table_v1.c)
target_link_libraries(glbp-proto PUBLIC glbp-flags msgpack::headers PkgConfig::CRYPTO)
