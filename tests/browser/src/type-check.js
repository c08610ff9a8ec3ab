/** `tsc --checkJs` for the scripts of pages and tests. Unlike `tsc`, it reports nothing in an excluded file that they import. */

import { resolve } from "node:path";

import ts from "typescript";

const folder = resolve(import.meta.dirname, "..");
for (const project of ["tsconfig.json", "tsconfig.tests.json"]) {
  const { config } = ts.readConfigFile(`${folder}/${project}`, ts.sys.readFile);
  const { fileNames, options, errors } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
  const program = ts.createProgram(fileNames, options);
  const faults = [...errors, ...fileNames.flatMap((name) => ts.getPreEmitDiagnostics(program, program.getSourceFile(name)))];
  process.stderr.write(ts.formatDiagnostics(faults, ts.createCompilerHost(options)));
  if (faults.length > 0) process.exitCode = 1;
}
