import { readFileSync } from 'node:fs'
import { query } from './database.js'

await query(readFileSync(new URL('../schema.sql', import.meta.url), 'utf8'))
process.exit()
