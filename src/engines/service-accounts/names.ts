export const roleField = {
  type: 'string',
  max: 128,
  folded: (name: string) => name.toLowerCase(),
  about: 'The role',
} as const;
