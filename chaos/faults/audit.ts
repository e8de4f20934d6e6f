import { z } from 'zod';
import { auditFails } from '../evidence/disks.ts';
import { control, defineFault } from './fault.ts';

/** Breaks the audit log. A vault that cannot log a request must refuse it. */
export const auditSink = defineFault({
  name: 'audit-sink',
  summary: 'lets the audit log of nodes be full, or hang',
  danger: 'disruptive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({ is: z.enum(['full', 'hanging']) }),
  needs: () => ['audit.sink'],
  evidence: auditFails,
  async inject({ cluster, id, nodes, parameters, undo }) {
    const audit = control(cluster, 'audit');
    undo('let the audit log be written', () => audit.removeLayer(id));
    await audit.addLayer(id, nodes, { writes: parameters.is });
  },
});
