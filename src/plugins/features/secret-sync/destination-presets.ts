import type { Form } from '../../../vault/index.ts';

const TOKEN = { name: 'accessToken', label: 'Access token' } as const;
const CA = {
  name: 'caCert',
  label: 'CA certificate',
  hint: 'In PEM format. Only needed if your company has its own CA.',
} as const;
const OWN_SERVER = [
  {
    name: 'endpoint',
    label: 'Self-hosted server URL',
    hint: 'Leave empty for the public service.',
  },
  CA,
] as const;

/** Naming choices that make one copy for each field, like a program's variables. */
const FIELDS = [
  ['{{ .SecretKey | uppercase }}', 'Field: TOKEN'],
  ['{{ .SecretPath | uppercase }}_{{ .SecretKey | uppercase }}', 'Path and field: SHOP_CI_TOKEN'],
] as const;
/** Naming choices that make one copy for each secret. */
const SECRETS = [
  ['{{ .SecretPath }}', 'Path: shop/ci'],
  ['{{ .SecretBaseName }}', 'Last part of the path: ci'],
] as const;
const DASHED = [
  ['{{ .SecretPath }}', 'Path: shop-ci'],
  ['{{ .SecretBaseName }}', 'Last part of the path: ci'],
] as const;

const AWS = [
  { name: 'region', label: 'Region' },
  { name: 'accessKeyId', label: 'Access key ID' },
  { name: 'secretAccessKey', label: 'Secret access key' },
  ...OWN_SERVER,
] as const;

const STORES = {
  github: {
    type: 'gh',
    title: 'GitHub repository',
    about: 'Secrets for GitHub Actions',
    naming: FIELDS,
    fields: [
      { name: 'repositoryOwner', label: 'Owner' },
      { name: 'repositoryName', label: 'Repository' },
      {
        name: 'environmentName',
        label: 'Environment',
        hint: 'Leave empty for all jobs in the repository.',
      },
      {
        ...TOKEN,
        hint: 'A fine-grained token for this repository, with “Secrets: read and write”.',
      },
      ...OWN_SERVER,
    ],
  },
  'github-organization': {
    type: 'gh',
    title: 'GitHub organisation',
    about: 'Secrets for several repositories',
    naming: FIELDS,
    values: { secretsLocation: 'organization', organizationVisibility: 'private' },
    fields: [
      { name: 'organizationName', label: 'Organisation' },
      {
        name: 'organizationVisibility',
        label: 'Visible to',
        options: {
          private: 'All but public repositories',
          selected: 'Selected repositories',
          all: 'All repositories',
        },
      },
      {
        name: 'selectedRepositoryNames',
        label: 'Repositories with access',
        when: { organizationVisibility: ['selected'] },
      },
      { ...TOKEN, hint: 'A fine-grained token with “Organization secrets: read and write”.' },
      ...OWN_SERVER,
    ],
  },
  gitlab: {
    type: 'gitlab',
    title: 'GitLab project',
    about: 'CI/CD variables of a project',
    naming: FIELDS,
    fields: [
      { name: 'projectId', label: 'Project' },
      { name: 'environmentScope', label: 'Environment', hint: 'Leave empty for all environments.' },
      { ...TOKEN, hint: 'A project access token with the role Maintainer and the scope “api”.' },
      ...OWN_SERVER,
    ],
  },
  'gitlab-group': {
    type: 'gitlab',
    title: 'GitLab group',
    about: 'CI/CD variables of all its projects',
    naming: FIELDS,
    fields: [
      { name: 'groupId', label: 'Group' },
      { ...TOKEN, hint: 'A group access token with the role Owner and the scope “api”.' },
      ...OWN_SERVER,
    ],
  },
  vercel: {
    type: 'vercel-project',
    title: 'Vercel',
    about: 'Environment variables of a project',
    naming: FIELDS,
    fields: [
      { name: 'projectId', label: 'Project' },
      { name: 'teamId', label: 'Team', hint: 'If a team owns the project.' },
      {
        name: 'deploymentEnvironments',
        label: 'Environments',
        hint: 'One or more of production, preview and development.',
      },
      TOKEN,
    ],
  },
  'aws-secrets-manager': {
    type: 'aws-sm',
    title: 'AWS Secrets Manager',
    about: 'A secret with all fields as JSON',
    naming: SECRETS,
    fields: AWS,
  },
  'aws-parameter-store': {
    type: 'aws-ssm',
    title: 'AWS Parameter Store',
    about: 'A parameter for each field',
    naming: [
      ['{{ .SecretPath }}/{{ .SecretKey }}', 'Path and field: /shop/ci/token'],
      ['{{ .SecretKey }}', 'Field: token'],
    ],
    fields: AWS,
  },
  google: {
    type: 'gcp-sm',
    title: 'Google Secret Manager',
    about: 'A secret with all fields as JSON',
    naming: DASHED,
    fields: [
      {
        name: 'credentials',
        label: 'Service account key',
        hint: 'The whole JSON file. The account needs the role Secret Manager Admin.',
      },
      {
        name: 'projectId',
        label: 'Project',
        hint: 'Leave empty for the service account’s project.',
      },
    ],
  },
  azure: {
    type: 'azure-kv',
    title: 'Azure Key Vault',
    about: 'A secret with all fields as JSON',
    naming: DASHED,
    fields: [
      { name: 'keyVaultUri', label: 'Key vault URL' },
      { name: 'tenantId', label: 'Tenant ID' },
      {
        name: 'clientId',
        label: 'Application ID',
        hint: 'It needs the role Key Vault Secrets Officer.',
      },
      { name: 'clientSecret', label: 'Client secret' },
    ],
  },
  kubernetes: {
    type: 'k8s',
    title: 'Kubernetes',
    about: 'A Secret with the same fields',
    naming: DASHED,
    fields: [
      { name: 'endpoint', label: 'API server URL' },
      { ...CA, hint: 'In PEM format, from the kubeconfig.' },
      { name: 'kubernetesNamespace', label: 'Namespace' },
      {
        ...TOKEN,
        label: 'Service account token',
        hint: 'It needs permission to get, create, update and delete secrets in the namespace.',
      },
    ],
  },
} as const;

const RESTORES = { name: 'restoresCopies', label: 'Restore copies that others change' };

/** The form for each kind of store. Their ids are parts of the console's addresses, so they never change. */
export const destinationPresets: NonNullable<Form['presets']> = Object.entries(STORES).map(
  ([id, store]) => ({
    id,
    title: store.title,
    about: store.about,
    values: {
      type: store.type,
      secretNameTemplate: store.naming[0][0],
      ...('values' in store && store.values),
    },
    common: [
      ...store.fields,
      {
        name: 'secretNameTemplate',
        label: 'Name synced secrets by',
        options: Object.fromEntries(store.naming),
      },
      RESTORES,
    ],
  }),
);
