// The file that holds the adapter for axios. Bundlers name their chunk after it.
export { adapterWithHandover } from '../axios/adapter.js'
export { setDefaultAdapter } from '../axios/transport.js'
