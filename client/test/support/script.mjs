// A script that fails over from a hung BFF, and stops its client. It prints the timers that are left, and must then exit by itself.
import { pathToFileURL } from 'node:url'

const [bundle, mode, ...gateways] = process.argv.slice(2)
const { createGlbp } = await import(pathToFileURL(bundle).href)
// The label keeps the first request at the hung gateway.
const glbp = createGlbp({
  gateways: gateways.map((url, index) => ({ url, labels: { rank: String(index) } })),
  prefer: { rank: '0' },
})
if (mode === 'started') glbp.start()
const gateway = await (await glbp.fetch('/api')).text()
glbp.stop()
await new Promise(setImmediate)
const timers = process.getActiveResourcesInfo().filter((resource) => resource === 'Timeout').length
console.log(JSON.stringify({ gateway, timers }))
