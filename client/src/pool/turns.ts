// The order in which agents are asked while the pool in use may be out of date.

/**
 * Lets the agents of the options take turns with those that only the pool lists. All hosts of either list may be gone, and
 * each silent agent delays the next one, so neither list may wait for the end of the other.
 *
 * The first agent stays first, so that a healthy site's polls remain spread over all of its hosts. Each list keeps its order.
 */
export function takeTurns(agents: readonly string[], configured: readonly string[]): string[] {
  const isConfigured = agents.map((agent) => configured.includes(agent))
  const leading = agents.filter((_, index) => isConfigured[index] === isConfigured[0])
  const others = agents.filter((_, index) => isConfigured[index] !== isConfigured[0])
  const pairs = leading.flatMap((agent, index) => [agent, ...others.slice(index, index + 1)])
  return [...pairs, ...others.slice(leading.length)]
}
