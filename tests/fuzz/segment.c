/* The forwarder's reader of the TCP segments that its relay tests capture. */
#include "agent/base/addr.h"
#include "agent/modes/forward/raw.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct glbp_raw_segment segment, again;
    if (!glbp_raw_read_segment(data, size, &segment))
        return 0;
    bool v4 = data[0] >> 4 == 4;
    FUZZ_REQUIRE(glbp_addr_is_v4(&segment.from) == v4 && glbp_addr_is_v4(&segment.to) == v4);
    uint8_t bytes[GLBP_SEGMENT_MAX];
    FUZZ_REQUIRE(glbp_raw_read_segment(bytes, glbp_raw_write_segment(&segment, bytes), &again));
    FUZZ_REQUIRE(glbp_addr_eq(&again.from, &segment.from) && again.from.port == segment.from.port);
    FUZZ_REQUIRE(glbp_addr_eq(&again.to, &segment.to) && again.to.port == segment.to.port);
    FUZZ_REQUIRE(again.sequence == segment.sequence);
    FUZZ_REQUIRE(again.acknowledgement == segment.acknowledgement);
    FUZZ_REQUIRE(again.window == segment.window && again.flags == segment.flags);
    FUZZ_REQUIRE(again.ttl == segment.ttl);
    return 0;
}
