import { type Functions, GoMap, goFunction, printed } from '../../../formats/go-template/index.ts';
import { envValue } from '../../../formats/secret-files/index.ts';
import { jsonOf, parsedJson } from './json.ts';
import { isBlank, trimmed } from './letters.ts';
import { tomlOf } from './toml-writer.ts';
import { parsedYaml } from './yaml-reader.ts';
import { yamlOf } from './yaml-writer.ts';

/** Functions that format values, and parse them. */
export const formatFunctions: Functions = {
  toJSON: goFunction(['value'], (value) => jsonOf(value, { isEscaped: true })),
  toJSONPretty: goFunction(['value'], (value) => jsonOf(value, { isEscaped: true, gap: '  ' })),
  toUnescapedJSON: goFunction(['value'], (value) => jsonOf(value, { isEscaped: false })),
  toUnescapedJSONPretty: goFunction(['value'], (value) =>
    jsonOf(value, { isEscaped: false, gap: '  ' }),
  ),
  toYAML: goFunction(['value'], (value) => trimmed(yamlOf(value), isBlank)),
  toTOML: goFunction(['value'], (value) => trimmed(tomlOf(value), isBlank)),
  toEnvValue: goFunction(['value'], (value) => envValue(printed(value))),
  // Other tools pass an empty text before anything is read.
  parseJSON: goFunction(['text'], (text) => (text === '' ? new GoMap() : parsedJson(text))),
  parseYAML: goFunction(['text'], (text) => (text === '' ? new GoMap() : parsedYaml(text))),
};
