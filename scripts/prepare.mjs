// npm runs this after `npm ci` and `npm install`, and before it creates a package from a checkout, for `npm pack` and for
// installations from git. The package contains the build, with the native code for this machine.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const project = fileURLToPath(new URL('..', import.meta.url));
const hasTools = existsSync(`${project}/node_modules/typescript`);
const makesPackage = ['pack', 'publish'].includes(process.env.npm_command ?? '');

// After `npm install --omit=dev`, a checkout has no build tools.
if (!hasTools && !makesPackage) process.exit(0);

// npm passes its settings on, such as `--global`. They are not meant for the packages of this checkout.
const meantForCaller = /^npm_config_(?:global|location|prefix|dry_run|omit)$/i;
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !meantForCaller.test(name)),
);
// npm sets the first variable in the clone that it makes for an installation from git.
const isForUser =
  '_PACOTE_NO_PREPARE_' in env || process.env.npm_config_global === 'true' || makesPackage;
const args = [`${project}/scripts/setup.mjs`, ...(isForUser ? [] : ['--test', '--add'])];
process.exit(spawnSync(process.execPath, args, { stdio: 'inherit', env }).status ?? 1);
