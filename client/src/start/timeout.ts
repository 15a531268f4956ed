/** A read with a shorter time limit does not start at the origin. If the origin hangs, the read would have no time left for its copy. */
export const TIMEOUT_MIN_MS = 5000
