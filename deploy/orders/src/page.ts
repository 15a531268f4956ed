// This file runs in the browser.
import axios from 'axios'
import axiosRetry from 'axios-retry'

export const writes = axios.create({ timeout: 5000 })

// A retry comes through here again, and `false` keeps the key that it has.
writes.interceptors.request.use((config) => {
  config.headers.set('Idempotency-Key', crypto.randomUUID(), false)
  return config
})

axiosRetry(writes, {
  retries: 10,
  retryDelay: () => 1000,
  shouldResetTimeout: true, // each attempt gets the whole timeout
  retryCondition: (error) => error.response ? [502, 503, 504].includes(error.response.status) : !axios.isCancel(error),
})
