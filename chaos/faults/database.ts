import { z } from 'zod';
import { serviceCutOff, serviceDown } from '../evidence/services.ts';
import { control, defineFault } from './fault.ts';

const ofDatabase = {
  danger: 'disruptive' as const,
  targets: 'none' as const,
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['database.server'] as const,
};

export const databaseAway = defineFault({
  ...ofDatabase,
  name: 'database-away',
  summary: 'ends the database whose logins the vault makes, as a crash does, until it is healed',
  evidence: serviceDown('database'),
  async inject({ cluster, undo }) {
    const database = control(cluster, 'database');
    undo('start the database again', () => database.start());
    await database.kill();
  },
});

/** Cuts the nodes off from the database, so the outcome of requests in flight is unknown. */
export const databaseCutOff = defineFault({
  ...ofDatabase,
  name: 'database-cut-off',
  summary: 'keeps all bytes between the nodes and that database from arriving',
  evidence: serviceCutOff('database'),
  async inject({ cluster, undo }) {
    const database = control(cluster, 'database');
    undo('connect the database again', () => database.connect());
    await database.cutOff();
  },
});
