// The package has this as a file of its own, which bundlers leave out of a build for production.
export { checkUnusedOptions } from '../disabled/options.js'
