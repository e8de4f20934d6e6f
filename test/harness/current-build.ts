import { execFileSync } from 'node:child_process';
import type { TestProject } from 'vitest/node';

/** Tests start the build in `dist/`, so it is updated before each run, also in watch mode. */
export function setup(project: TestProject): void {
  // Every project of the configuration calls this.
  if (!project.isRootProject()) return;
  const env = { ...process.env };
  const update = () =>
    void execFileSync(process.execPath, ['scripts/setup.mjs'], { stdio: 'inherit', env });
  update();
  project.onTestsRerun(update);
}
