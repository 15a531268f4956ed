import { expect, it } from 'vitest'
import { GlbpError } from '../src/index.js'

class OrderError extends GlbpError {}

it('takes no plain GlbpError for an instance of a subclass', () => {
  expect(new GlbpError('lost', []) instanceof OrderError).toBe(false)
})

it("recognizes a subclass's instance whatever its name", () => {
  const error = Object.assign(new OrderError('lost', []), { name: 'OrderError' })
  expect([error instanceof OrderError, error instanceof GlbpError]).toEqual([true, true])
})
