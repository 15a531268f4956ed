import { API, flattenDiagnosticMessage, type RawCompilerOptions } from 'typescript/sync'

/** Checks the types of `files` and of what they import. A problem of the options has no `file`. */
export function checkTypes(files: string[], options: RawCompilerOptions): { file: string | undefined, text: string }[] {
  using api = new API()
  const program = api.createProgram(files, options)
  return [
    ...program.getProgramDiagnostics(), ...program.getSyntacticDiagnostics(),
    ...program.getGlobalDiagnostics(), ...program.getSemanticDiagnostics(),
  ].map((diagnostic) => ({ file: diagnostic.fileName, text: flattenDiagnosticMessage(diagnostic, ' ') }))
}
