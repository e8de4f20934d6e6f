import { useRef, useState } from 'preact/hooks';
import { Approvers } from '../access/approvers.tsx';
import { unlessChanged } from '../access/holders.ts';
import { letApprove } from '../access/own-policy.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { SelectField, TextField } from '../components/field.tsx';
import { Notice } from '../components/notice.tsx';
import { CallError } from '../components/post.ts';
import { showToast } from '../components/toast.tsx';
import type { UsableService } from './services.ts';

type Rule = UsableService['rules'][number];

/** A rule in the form. Its lists are only parsed again from what somebody has typed. */
interface Draft {
  readonly key: number;
  readonly rule: Rule;
  readonly typed: { readonly methods?: string; readonly paths?: string };
}

const NEW: Rule = { methods: [], paths: [], effect: 'allow', groups: [], approvals: 1 };

/** A form for the rules of a service. Its other settings stay as they are. */
export function ServiceRules(props: {
  readonly service: UsableService;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { service, onClose, onDone } = props;
  const { name } = service;
  const [drafts, setDrafts] = useState<readonly Draft[]>(() =>
    service.rules.map((rule, key) => ({ key, rule, typed: {} })),
  );
  const keys = useRef(drafts.length);
  const stored = useRef(service.rules);
  const save = async () => {
    const guard = await unlessChanged(`sys/broker/services/${name}`);
    const { kind, hosts, credentials, readOnly, database, caCert, ...now } = await call(
      'broker.getService',
      { name },
    );
    if (JSON.stringify(now.rules) !== JSON.stringify(stored.current))
      throw new CallError({
        code: 'console.refused',
        message:
          'Somebody else has changed these rules meanwhile. Nothing was saved. Reload the page to see them',
        isFinal: true,
      });
    const rules = drafts.map(ruleOf);
    const settings = { kind, hosts, credentials, readOnly, database, caCert };
    await call('broker.putService', { name, ...settings, rules, ...guard });
    // If the next step fails, the form can be sent again.
    stored.current = (await call('broker.getService', { name })).rules;
    const known = approversIn(service.rules);
    await letApprove(approversIn(rules).filter((team) => !known.includes(team)));
    showToast('Saved. The rules apply to the next request');
  };
  return (
    <FormDialog
      title={`Rules for ${name}`}
      button="Save"
      isWide
      onClose={onClose}
      onDone={onDone}
      onSubmit={save}
    >
      {drafts.length === 0 ? (
        <Notice kind="fact">Without rules, all requests are allowed.</Notice>
      ) : (
        <p class="soft">The first rule that matches decides. Other requests are denied.</p>
      )}
      {drafts.map((draft, at) => (
        <div key={draft.key} class="subform rule" role="group" aria-label={`Rule ${at + 1}`}>
          <header>
            <strong>Rule {at + 1}</strong>
            <span class="buttons">
              {at > 0 && (
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Move up: rule ${at + 1}`}
                  onClick={() => setDrafts(drafts.toSpliced(at, 1).toSpliced(at - 1, 0, draft))}
                >
                  Move up
                </button>
              )}
              <button
                type="button"
                class="quiet"
                aria-label={`Remove: rule ${at + 1}`}
                onClick={() => setDrafts(drafts.toSpliced(at, 1))}
              >
                Remove
              </button>
            </span>
          </header>
          <RuleFields draft={draft} onValue={(next) => setDrafts(drafts.with(at, next))} />
        </div>
      ))}
      <p>
        <button
          type="button"
          onClick={() => setDrafts([...drafts, { key: keys.current++, rule: NEW, typed: {} }])}
        >
          Add a rule
        </button>
      </p>
    </FormDialog>
  );
}

function RuleFields(props: { readonly draft: Draft; readonly onValue: (draft: Draft) => void }) {
  const { draft, onValue } = props;
  const { rule, typed } = draft;
  return (
    <>
      <TextField
        label="Methods"
        value={typed.methods ?? rule.methods.join(', ')}
        onValue={(methods) => onValue({ ...draft, typed: { ...typed, methods } })}
        hint="Such as GET, HEAD. Empty: all."
      />
      <TextField
        label="Paths"
        value={typed.paths ?? rule.paths.join(', ')}
        onValue={(paths) => onValue({ ...draft, typed: { ...typed, paths } })}
        hint="Such as /user, /repos/+/issues/*. + matches one segment, and * the rest. Empty: all."
        autocapitalize="none"
      />
      <SelectField
        label="Effect"
        value={rule.effect}
        options={[
          ['allow', 'Allow'],
          ['approve', 'Require approval'],
          ['deny', 'Deny'],
        ]}
        onValue={(effect) => onValue({ ...draft, rule: { ...rule, effect } })}
      />
      {rule.effect === 'approve' && (
        <Approvers
          teams={rule.groups}
          count={rule.approvals}
          onValue={({ teams, count }) =>
            onValue({ ...draft, rule: { ...rule, groups: teams, approvals: count } })
          }
        />
      )}
    </>
  );
}

function ruleOf({ rule, typed }: Draft): Rule {
  // A comma inside a path belongs to it, unless another path begins there.
  const paths = typed.paths?.split(/,?\s+|,(?=\/|$)/).filter((path) => path !== '');
  const methods = typed.methods?.split(/[\s,]+/).filter((method) => method !== '');
  return {
    ...(rule.effect === 'approve' ? rule : { ...NEW, effect: rule.effect }),
    methods: methods ?? rule.methods,
    paths: paths ?? rule.paths,
  };
}

function approversIn(rules: readonly Rule[]): readonly string[] {
  return [...new Set(rules.flatMap(({ effect, groups }) => (effect === 'approve' ? groups : [])))];
}
