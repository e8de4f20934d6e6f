import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Logo } from '../components/logo.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { SameAction } from '../components/same-action.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { AddService } from '../engines/add-service.tsx';
import { ServiceLog } from '../engines/service-log.tsx';
import { ServiceRules } from '../engines/service-rules.tsx';
import { readServices, type UsableService } from '../engines/services.ts';
import { Start } from '../engines/start.tsx';

/** Services that programs use without seeing the credentials. */
export function ServicesPage() {
  const [loaded, again] = useResponse(readServices, []);
  const [isAdding, setAdding] = useState(false);
  const [removed, setRemoved] = useState<string | undefined>(undefined);
  const [edited, setEdited] = useState<UsableService | undefined>(undefined);
  const { services, mayChange } = loaded.kind === 'failed' ? NONE : (loaded.value ?? NONE);
  return (
    <>
      <PageHead title="AI agents">
        {mayChange && services.length > 0 && (
          <button type="button" onClick={() => setAdding(true)}>
            Add a service
          </button>
        )}
      </PageHead>
      <Problem error={loaded.kind === 'failed' ? loaded.error : undefined} />
      {loaded.kind === 'here' && services.length === 0 && (
        <Start
          title="AI agents that never see a key"
          button={mayChange ? 'Add a service' : undefined}
          onStart={() => setAdding(true)}
        >
          An AI agent sends its requests without a credential, and the broker adds it before
          forwarding them.
        </Start>
      )}
      {services.length > 0 && (
        <Table
          caption="Services"
          rows={services}
          keyOf={({ name }) => name}
          columns={[
            {
              title: 'Name',
              isName: true,
              show: ({ name, hosts }) => <Logo of={hosts[0] ?? ''}>{name}</Logo>,
            },
            { title: 'Hosts', show: ({ hosts }) => hosts.join(', ') },
            { title: 'Allowed', show: allowedAt },
            ...(mayChange
              ? [
                  {
                    title: '',
                    isRight: true,
                    show: (service: UsableService) => (
                      <span class="buttons">
                        <button
                          type="button"
                          class="quiet"
                          aria-label={`Edit rules: ${service.name}`}
                          onClick={() => setEdited(service)}
                        >
                          Edit rules
                        </button>
                        <button
                          type="button"
                          class="quiet"
                          aria-label={`Remove: ${service.name}`}
                          onClick={() => setRemoved(service.name)}
                        >
                          Remove
                        </button>
                      </span>
                    ),
                  },
                ]
              : []),
          ]}
        />
      )}
      {services.length > 0 && (
        <SameAction
          words={['run', '--broker', '--', 'node', 'agent.mjs']}
          api={{ method: 'GET', path: 'sys/broker/usable' }}
        />
      )}
      <div class="sections">
        <ServiceLog />
      </div>
      {isAdding && <AddService onClose={() => setAdding(false)} onDone={again} />}
      {edited !== undefined && (
        <ServiceRules service={edited} onClose={() => setEdited(undefined)} onDone={again} />
      )}
      {removed !== undefined && (
        <FormDialog
          title={`Remove ${removed}?`}
          button="Remove"
          isDangerous
          onClose={() => setRemoved(undefined)}
          onDone={again}
          onSubmit={() => call('broker.deleteService', { name: removed })}
        >
          <p>Programs can no longer use it. Its secret is not deleted.</p>
        </FormDialog>
      )}
    </>
  );
}

const NONE = { services: [], mayChange: false };

function allowedAt({ rules }: UsableService): string {
  const kinds = new Set(rules.map(({ effect }) => effect));
  if (rules.length === 0) return 'All requests';
  return kinds.has('approve') ? 'Some requests, others with approval' : 'Some requests';
}
