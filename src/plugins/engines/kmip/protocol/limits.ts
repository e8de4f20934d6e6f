/** The limits that docs/reference/kmip.md states. */
export const limits = {
  requestBytesMax: 256 * 1024,
  responseBytesMax: 1024 * 1024,
  depthMax: 12,
  batchItemsMax: 64,
  batchItemIdBytesMax: 64,
  contentBytesMax: 64 * 1024,
  filtersMax: 32,
  /** The fields in the structure of a standard attribute. */
  attributeFieldsMax: 20,
  attributesMax: 128,
  /** An import also has the attributes that servers set. */
  importedAttributesMax: 192,
  attributeIndexMax: 2 ** 30,
  idCharsMax: 1024,
  attributeBytesMax: 4096,
  attributeNameCharsMax: 256,
  allAttributesBytesMax: 64 * 1024,
  /** The time to send the rest of a request, and to read a response. */
  transferMsMax: 10_000,
  /** The time to run a request, with all retries. */
  requestMsMax: 30_000,
  idleMsMax: 3_600_000,
} as const;
