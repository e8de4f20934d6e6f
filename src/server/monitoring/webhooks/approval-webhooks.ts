import { utf8Bytes } from '../../../lib/index.ts';
import type { Metrics } from '../../../lib/telemetry/index.ts';
import { type ReceiverAddress, sendByPost } from '../../../plugins/audit-sinks/index.ts';
import { allSteps, type StepListener } from '../../../vault/index.ts';
import { addressOf } from '../../audit/audit-targets.ts';
import type { NodeConfig } from '../../config/index.ts';

/** Reports the steps of requests that need approval: to Prometheus as a count, and to the webhooks by POST. */
export interface ApprovalWebhooks {
  /** Reports the steps of emergency requests. */
  readonly emergency: StepListener;
  /** Reports the steps of single requests that need approval. */
  readonly approval: StepListener;
}

export async function openApprovalWebhooks(
  webhooks: NodeConfig['emergency']['webhooks'],
  metrics: Metrics,
): Promise<ApprovalWebhooks> {
  const addresses = new Map<string, ReceiverAddress>();
  for (const webhook of webhooks) addresses.set(webhook.name, await addressOf(webhook));
  const outletOf = (name: string, help: string): StepListener => {
    const steps = metrics.counter({ name, help, labels: ['event'] });
    // The counters exist from the start, so that the first event after a restart shows as an increase.
    for (const event of allSteps) steps.add(0, { event });
    return {
      count: (event) => steps.add(1, { event }),
      receivers: [...addresses.keys()],
      async send(receiver, events) {
        const address = addresses.get(receiver);
        if (address === undefined) return;
        await sendByPost(address, 'application/json', utf8Bytes(JSON.stringify(events)));
      },
    };
  };
  return {
    emergency: outletOf(
      'strongroom_emergency_steps_total',
      'Steps of requests for emergency access, by what happened. The leader counts them.',
    ),
    approval: outletOf(
      'strongroom_approval_steps_total',
      'Steps of single requests that others have to approve, by what happened. The leader counts them.',
    ),
  };
}
