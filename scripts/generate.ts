/** `npm run generate`: writes the committed files that are generated from others. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { chartSchemaFiles } from './chart-schema.ts';
import { DIFFERENCES_PAGE, differencesPage } from './compare/differences-page.ts';
import { dashboardFiles } from './dashboards.ts';
import { compileDescriptors, DESCRIPTORS } from './protocol/descriptors.ts';
import { staleFiles } from './protocol/stale-files.ts';

for (const [file, text] of [...staleFiles(), ...dashboardFiles(), ...chartSchemaFiles()])
  writeFileSync(file, text);
writeFileSync(DESCRIPTORS, compileDescriptors());
writeFileSync(DIFFERENCES_PAGE, await differencesPage());
spawnSync('biome', ['format', '--write', 'deploy', DIFFERENCES_PAGE], { stdio: 'inherit' });
