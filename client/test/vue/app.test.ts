// @vitest-environment happy-dom
import axios from 'axios'
import { expect, it, vi } from 'vitest'
import type { Glbp } from '../../src/index.js'
import { readme } from '../readme.js'
import { pool, World } from '../world.js'

const { load, same } = readme({ 'App.js': `
  import { h } from 'vue'
  import { RouterView } from 'vue-router'
  export default { render: () => h(RouterView) }
`, 'Orders.js': `
  import { h } from 'vue'
  import { useGLBP } from 'glbp-client/vue'
  import { useOrders } from './orders.js'
  export default {
    setup() {
      const store = useOrders()
      store.load()
      return () => h('p', useGLBP().status.value + ' ' + store.orders)
    },
  }
` })

it.each([[200, '/'], [503, '/'], [401, '/login']])('the README\'s app has one client for all; /api/me answers %i: %s', async (me, path) => {
  history.replaceState(null, '', '/')
  const world = new World()
  vi.useRealTimers()
  const origins = ['https://bff-1.shop.example.com', 'https://bff-2.shop.example.com', 'https://bff-3.shop.example.com']
  const served = pool({ urls: origins, weights: [100, 100, 100] })
  for (const origin of origins) world.hosts.set(origin, ({ path }) =>
    path === '/pool/web' ? { body: served } : path === '/api/me' ? { status: me } : { body: ['1', '2'] })
  vi.stubGlobal('fetch', world.env().fetch)
  // The fake network replaces fetch, not XMLHttpRequest.
  axios.defaults.fetchOptions = {}
  document.body.innerHTML = '<div id="app"></div>'
  await load('main.ts')
  await vi.waitFor(() => expect(document.querySelector('#app')!.innerHTML).toContain('<p>ok 1,2</p>'), 20_000)
  await vi.waitFor(() => expect(world.calls.map(({ path }) => path))
    .toEqual(expect.arrayContaining(['/api/me', '/api/orders', '/health', '/pool/web'])), 20_000)
  expect(location.pathname).toBe(path)
  // The gateways are other origins than the page.
  expect(world.calls.every(({ path, init }) => !path.startsWith('/api') || init.credentials === 'include')).toBe(true)
  ;(await same<{ glbp: Glbp }>('http.ts')).glbp.stop()
})
