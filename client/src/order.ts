/** Sort criteria, the most important first. Lower is better, and `false` is lower than `true`. */
export type Rank = readonly (number | boolean)[]

export function compareRanks(a: Rank, b: Rank): number {
  const index = a.findIndex((value, k) => value !== b[k])
  return index < 0 ? 0 : Number(a[index]) - Number(b[index])
}

export function sortByRank<T>(items: readonly T[], rankOf: (item: T) => Rank): T[] {
  return items.map((item) => ({ item, rank: rankOf(item) })).sort((a, b) => compareRanks(a.rank, b.rank)).map(({ item }) => item)
}

/** Weighted rendezvous hashing, as docs/internals/writing-a-client.md specifies it. Over many texts, the lowest scores follow the weights. */
export function rendezvous(text: string, weight: number): number {
  return -Math.log(hash(text)) / (weight || 1)
}

/** A number in (0, 1): FNV-1a, with a finalizer that also spreads the last character. */
function hash(text: string): number {
  let h = 0x811c9dc5
  for (let k = 0; k < text.length; k++) h = Math.imul(h ^ text.charCodeAt(k), 0x01000193)
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (((h ^ (h >>> 16)) >>> 0) + 0.5) / 2 ** 32
}
