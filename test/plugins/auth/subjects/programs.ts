import aws4 from 'aws4';
import { der, nameParts, objectId, sequence, set } from '../../../../src/formats/x509/index.ts';
import { ACCOUNT, startAwsApi } from '../../../harness/aws-api.ts';
import { startAzureApi } from '../../../harness/azure-api.ts';
import { issue } from '../../../harness/certificates.ts';
import { startGoogleApi } from '../../../harness/google-api.ts';
import { startKubernetesApi } from '../../../harness/kubernetes-api.ts';
import { x509 } from '../../../harness/x509.ts';
import { inAnyCase, type SubjectSource, untilEnd } from './subject-source.ts';

const DOMAIN = '0.9.2342.19200300.100.1.25';
/** A BMPString can hold every generated name. */
const part = (id: string, value: string) =>
  set(sequence(objectId(id), der(0x1e, Buffer.from(value, 'utf16le').swap16())));
const common = (value: string) => part(nameParts.commonName, value);

const cert = (
  variant: string,
  partsOf: (name: string) => readonly Uint8Array[],
): SubjectSource => ({
  type: 'cert',
  variant,
  // OpenSSL does not parse a certificate with an unpaired surrogate.
  form: /^\P{Surrogate}+$/u,
  subjectOf: (name) => (/\u212a|\u0301|^\s|\s$/.test(name) ? name : inAnyCase(name)),
  async start({ http, path, write, nowMs }) {
    const by = await issue({ name: 'CN=CA', isCa: true }, nowMs());
    await write('certs/all', { certificate: by.certificate });
    return async (name) => {
      const subject = new x509.Name(new Uint8Array(sequence(...partsOf(name))));
      const { x509: signed } = await issue({ name: subject, by, keys: by.keys }, nowMs());
      const options = { token: undefined, clientCertificates: [new Uint8Array(signed.rawData)] };
      const request = { mount: path.slice('auth/'.length) };
      return (await http.vault.call('cert.login', request, options)).entityId;
    };
  },
});

const base64 = (text: string) => Buffer.from(text).toString('base64');

export const sourcesOfPrograms: readonly SubjectSource[] = [
  cert('in a container', (name) => [part(DOMAIN, 'corp'), common('Users'), common(name)]),
  cert('with the root last', (name) => [
    common(name),
    common('Users'),
    part(nameParts.organization, 'Bank'),
  ]),
  {
    type: 'approle',
    form: /^[\w.-]+$/,
    async start({ write, login }) {
      await write('role/all', { bind_secret_id: false, secret_id_bound_cidrs: '0.0.0.0/0' });
      return async (role_id) => {
        await write('role/all/role-id', { role_id });
        return await login({ role_id });
      };
    },
  },
  {
    type: 'scep',
    form: /^(?!\.$)[\w.@-]+$/,
    subjectOf: inAnyCase,
    start:
      async ({ write, login }) =>
      async (role) => {
        const challenge = 'a challenge that is long enough';
        await write(`role/${role}`, { auth_type: 'static-challenge', challenge });
        return await login({ role, challenge });
      },
  },
  {
    type: 'kubernetes',
    form: /^[a-z\d.-]{1,40}$/,
    async start({ write, login }) {
      const cluster = untilEnd(await startKubernetesApi());
      await write('config', { kubernetes_host: cluster.host, kubernetes_ca_cert: cluster.ca });
      await write('role/all', {
        bound_service_account_names: '*',
        bound_service_account_namespaces: 'n*',
        alias_name_source: 'serviceaccount_name',
      });
      return (name) => {
        const username = `system:serviceaccount:n${name}:${name}`;
        cluster.pods.set('a.b.c', {
          username,
          uid: 'uid',
          audiences: ['https://kubernetes.default.svc'],
        });
        return login({ role: 'all', jwt: 'a.b.c' });
      };
    },
  },
  {
    type: 'aws',
    form: /^[\w+=,.@-]{1,64}$/,
    async start({ nowMs, write, login }) {
      const cloud = untilEnd(await startAwsApi(nowMs));
      await write('config/client', {
        sts_endpoint: cloud.url,
        sts_region: 'us-east-1',
        iam_endpoint: cloud.url,
      });
      await write('config/identity', { iam_alias: 'canonical_arn' });
      await write('role/all', { bound_iam_principal_arn: `arn:aws:iam::${ACCOUNT}:*` });
      const body = 'Action=GetCallerIdentity&Version=2011-06-15';
      let sessions = 0;
      return (name) => {
        const session = `session-${++sessions}`;
        const arn = `arn:aws:sts::${ACCOUNT}:assumed-role/${name}/${session}`;
        cloud.keys.set('KEY', {
          secret: 'secret',
          arn,
          userId: `${'AROA'.padEnd(21, 'X')}:${session}`,
        });
        const date = new Date(nowMs()).toISOString().replace(/[:-]|\.\d{3}/g, '');
        const headers = { Host: new URL(cloud.url).host, 'X-Amz-Date': date };
        const signed = aws4.sign(
          { service: 'sts', region: 'us-east-1', method: 'POST', path: '/', body, headers },
          { accessKeyId: 'KEY', secretAccessKey: 'secret' },
        );
        return login({
          role: 'all',
          iam_http_request_method: 'POST',
          iam_request_url: base64(`${cloud.url}/`),
          iam_request_body: base64(body),
          iam_request_headers: signed.headers,
        });
      };
    },
  },
  {
    type: 'gcp',
    form: /^[1-9]\d*$/,
    async start({ nowMs, write, login }) {
      const cloud = untilEnd(await startGoogleApi(nowMs));
      const { url } = cloud;
      const email = 'web@shop-prod.iam.gserviceaccount.com';
      await write('config', {
        custom_endpoint: { api: url, iam: url, crm: url, compute: url },
        iam_alias: 'unique_id',
      });
      await write('role/all', { type: 'iam', bound_service_accounts: email });
      return (sub) => login({ role: 'all', jwt: cloud.identity(email, 'vault/all', { sub }) });
    },
  },
  {
    type: 'azure',
    refused: /\p{Surrogate}|^$/u,
    async start({ nowMs, write, login }) {
      const cloud = untilEnd(await startAzureApi(nowMs));
      const resource = 'api://vault.example';
      const custom_endpoint = { authority: cloud.url, management: cloud.url };
      await write('config', { tenant_id: 'tenant', resource, custom_endpoint });
      await write('role/all', { bound_group_ids: 'staff' });
      return (oid) =>
        login({ role: 'all', jwt: cloud.token(resource, { oid, groups: ['staff'] }) });
    },
  },
  {
    type: 'token',
    form: /^[\w.@-]+$/,
    subjectOf: inAnyCase,
    async start({ http }) {
      await http.ask('POST /v1/auth/token/roles/all', { allowed_entity_aliases: '*' });
      return async (entity_alias) => {
        const request = { entity_alias, policies: ['default'] };
        return (await http.ask('POST /v1/auth/token/create/all', request)).json.auth?.entity_id;
      };
    },
  },
];
