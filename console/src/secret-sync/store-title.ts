const TITLES: Readonly<Record<string, string>> = {
  gh: 'GitHub',
  gitlab: 'GitLab',
  'vercel-project': 'Vercel',
  'aws-sm': 'AWS Secrets Manager',
  'aws-ssm': 'AWS Parameter Store',
  'gcp-sm': 'Google Secret Manager',
  'azure-kv': 'Azure Key Vault',
  k8s: 'Kubernetes',
};

export function storeTitle(type: string): string {
  return TITLES[type] ?? type;
}
