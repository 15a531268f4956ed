// @vitest-environment happy-dom
// Several Vue apps on one page.
import { afterEach, expect, it, vi } from 'vitest'
import { createApp } from 'vue'
import { createGlbp } from '../../src/index.js'
import { createGlbpPlugin, useGLBP } from '../../src/vue/index.js'
import { cluster, World } from '../world.js'

afterEach(async () => {
  await vi.dynamicImportSettled()
  vi.useRealTimers()
})

it.each([['older', 0, 1], ['newer', 1, 0]] as const)('when the %s app is unmounted, useGLBP() outside components returns the client of the other', (_, gone, left) => {
  const world = new World()
  cluster(world)
  const mount = () => {
    const glbp = createGlbp(world.options({ storageKey: false }))
    const app = createApp({ render: () => null }).use(createGlbpPlugin(glbp))
    app.mount(document.createElement('div'))
    return { app, glbp }
  }
  const apps = [mount(), mount()] as const
  apps[gone].app.unmount()
  const used = useGLBP()
  apps[left].app.unmount()
  expect(used.fetch).toBe(apps[left].glbp.fetch)
})
