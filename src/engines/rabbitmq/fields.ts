export const mountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;
export const roleField = { type: 'string', max: 128, isName: true, about: 'The role' } as const;
