import { spawnSync } from 'node:child_process';
import { requirement } from './requirements.ts';
import { systemProgram } from './system-files.ts';

/** The system's own Python, because the modules are in its packages. */
export const PYTHON = systemProgram('/usr/bin/python3');

/** @param debianPackage contains the module. */
export function hasPythonModule(name: string, debianPackage: string): boolean {
  const isThere = spawnSync(PYTHON, ['-c', `import ${name}`]).status === 0;
  return requirement(`the Python module ${name}`, isThere, `install ${debianPackage}`);
}

/** Most programs for Vault are written with it. */
export const hasHvac = () => hasPythonModule('hvac', 'python3-hvac');
