import { pemBlocks } from '../../../formats/x509/index.ts';
import { asAbortSignal, invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  isOutsideOnlyAfter,
  type MessageOf,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { configFields } from './fields.ts';
import { type AcmeDeps, caAccount, renewals, requireAccount } from './records.ts';

const configRequest = {
  ...changeOf(configFields),
  eabKid: {
    type: 'string',
    max: 512,
    sensitive: true,
    about: 'The id of an external account, if the CA needs one. It registers a new ACME account',
  },
  eabHmacKey: {
    type: 'string',
    max: 1024,
    sensitive: true,
    isTyped: true,
    about: 'Its key in base64url. It is used once, and not stored',
  },
} as const;

export function accountOperations(deps: AcmeDeps): readonly Operation[] {
  return [
    caAccount.putOutside({
      name: 'configure',
      summary: 'Chooses the CA, and registers or updates the account there',
      addsData: true,
      requestFields: configRequest,
      put: (c, request) => configure(deps, c, request),
    }),
    caAccount.show('Shows the CA and the account, but never its key'),
    defineOperation({
      name: 'acme.revoke',
      summary: 'Has the CA revoke a certificate of the account',
      pathTemplate: '{mount}/revoke',
      engine: 'acme',
      capability: 'update',
      onlyRemoves: true,
      request: {
        mount: mountField,
        // It is hidden in the audit log, because people pass files that also contain the key.
        certificate: {
          type: 'string',
          max: 65_536,
          sensitive: true,
          about: 'The certificate in PEM',
        },
      },
      response: { revision },
      run: {
        kind: 'procedure',
        async handle(c, { certificate }) {
          const found = pemBlocks(certificate).find(({ label }) => label === 'CERTIFICATE');
          if (found === undefined) throw invalidRequest('certificate must be a certificate in PEM');
          const { mount } = c;
          const { result } = await c.transact((storage) => requireAccount({ storage, mount }));
          const { Authority } = await import('./authority.ts');
          await new Authority(
            { ...deps, egress: mount.egress },
            result,
            asAbortSignal(c.signal),
          ).revoke(found.der);
          return {};
        },
      },
    }),
  ];
}

async function configure(
  deps: AcmeDeps,
  c: ProcedureContext,
  request: MessageOf<typeof configRequest>,
): Promise<readonly string[]> {
  const { mount } = c;
  const { result: before } = await c.transact((storage) => caAccount.read({ storage, mount }));
  const isSameCa = (request.directoryUrl ?? before?.directoryUrl) === before?.directoryUrl;
  // Another CA has other terms.
  const config = changedFields(
    configFields,
    request,
    isSameCa ? before : { ...before, termsAgreed: false },
  );
  const { eabKid: id, eabHmacKey: key } = request;
  if (safeAddress(config.directoryUrl) === undefined)
    throw invalidRequest('directory_url must start with https://, or be a loopback address');
  if (!/^(?:[^\s@,?]+@[^\s@,?]+)?$/.test(config.email))
    throw invalidRequest('email must be one e-mail address');
  if (
    config.caCert !== '' &&
    !pemBlocks(config.caCert).some(({ label }) => label === 'CERTIFICATE')
  )
    throw invalidRequest('ca_cert must be a certificate in PEM');
  if ((id === '') !== (key === '') || !/^(?:[\w+/-]{2}[\w+/=-]*)?$/.test(key))
    throw invalidRequest('eab_kid and eab_hmac_key must be set together, the key in base64url');
  const isOutsideOnly = isOutsideOnlyAfter(c, {
    addresses: ['directoryUrl'],
    request,
    before,
    after: config,
  });
  const { openAccount } = await import('./authority.ts');
  const account = await openAccount(
    { ...deps, egress: mount.egress },
    { ...config, isOutsideOnly },
    {
      known: isSameCa && id === '' ? before : undefined,
      binding: id === '' ? undefined : { id, key },
    },
    asAbortSignal(c.signal),
  );
  const { result: hasCerts } = await c.transact((storage) => {
    caAccount.save({ storage, mount }, account);
    return renewals.isAny({ storage, mount });
  });
  const warning =
    'Certificates of the previous CA stay until they are due: renew them to replace them now';
  return hasCerts && !isSameCa ? [warning] : [];
}
