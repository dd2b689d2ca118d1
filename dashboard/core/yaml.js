// Only writing. The server parses, so that YAML means here what it means to kubectl.

/** @param {Json} value */
function scalar(value) {
  const isPlain =
    typeof value === 'string' &&
    /^([A-Za-z/][\w./@=-]*([: ][\w./@=-]+)*|\d+(m|[KMGT]i|%))$/.test(value) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return isPlain
    ? value
    : JSON.stringify(value).replace(
        /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
        character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
      );
}

/** @param {Json} value */
const isNested = value => typeof value === 'object' && Object.keys(value ?? {}).length > 0;

/**
 * The first line is not indented.
 * @param {Json} value @returns {string}
 */
export function toYAML(value, indent = '') {
  const inner = `${indent}  `;
  if (!isNested(value)) {
    const isBlock =
      typeof value === 'string' &&
      /^\S.*\n/.test(value) &&
      /\S\n?$/.test(value) &&
      !/[\0-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/.test(value);
    if (!isBlock) return scalar(value);
    const body = value
      .replace(/\n$/, '')
      .split('\n')
      .map(line => line && indent + line);
    return [value.endsWith('\n') ? '|' : '|-', ...body].join('\n');
  }
  if (Array.isArray(value))
    return value.map(item => `- ${toYAML(item, inner)}`).join(`\n${indent}`);
  return Object.entries(value)
    .map(
      ([key, member]) =>
        `${scalar(key)}:${isNested(member) ? `\n${inner}` : ' '}${toYAML(member, inner)}`,
    )
    .join(`\n${indent}`);
}
