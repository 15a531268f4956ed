// How many cases of one test file run at a time.

/** Options for describe(). tests/run lowers GLBP_JOBS to 1 when the file shares the machine with other files. */
export const SIDE_BY_SIDE = { concurrency: Number(process.env.GLBP_JOBS ?? 4) };
