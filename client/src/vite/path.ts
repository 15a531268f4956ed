import { posix, resolve, win32 } from 'node:path'
import { fileURLToPath } from 'node:url'

const WINDOWS_ROOT = /^[a-z]:[\\/]|^\\\\/i

export const BACKSLASH_HINT = 'write each backslash of a Windows path twice ("C:\\\\ASR\\\\config"), or use / ("C:/ASR/config")'

export const hasControlCharacter = (text: string): boolean => /\p{Cc}/u.test(text)

/**
 * Resolves the path of a config file: a Windows or UNC path, a `file:` URL, or a path relative to `root`.
 * @throws Error if a single backslash was read as an escape.
 */
export function configPath(path: string, root: string): string {
  if (hasControlCharacter(path)) throw new Error(`${JSON.stringify(path)}: a backslash was taken for an escape: ${BACKSLASH_HINT}`)
  if (/^file:/i.test(path)) return fileURLToPath(path, { windows: /^file:(\/\/\/[a-z]:|\/\/[^/])/i.test(path) })
  if (WINDOWS_ROOT.test(path)) return win32.normalize(path)
  if (/^[a-z]:/i.test(path)) throw new Error(`${path}: which folder of ${path[0]}: is meant? Write it from the root: ${path[0]}:/ASR/config/gateway.json`)
  if (WINDOWS_ROOT.test(root)) return win32.resolve(root, path)
  return resolve(root, posix.normalize(path.replaceAll('\\', '/')))
}
