/**
 * Keeps printed commands in their tables. The type checker demands a test for each entry of a table, which a command
 * in a plain string would escape.
 */
import type { Rule } from 'eslint';

/** Programs with subcommands, and the words that follow their names in an ordinary sentence. */
const PROGRAMS = 'kubectl|bao|vault|backup-executor|helm|docker|systemctl|az|gcloud|aws|consul';
const ORDINARY = 'is|has|does|would|cannot|uses|nor|or|on|and|should|could|plugin';
/** Tools whose names are ordinary words too. A flag, a redirection or a value makes them a command. */
const TOOLS = 'tar|gzip|gunzip|unzip|zstd|xz|bzip2|base64|age|gpg|openssl|chown|chmod|rm|cp|mv|curl';

/** Stands for the value in a template. */
const VALUE = '\u{fffc}';

const COMMAND = new RegExp(
  `(?<![\\w/.-])(?:(?:${PROGRAMS}) (?!(?:${ORDINARY})\\b)[a-z${VALUE}-]|(?:${TOOLS}) (?:--?[a-zA-Z]|<|FILE)|` +
    `(?:unset|chown|chmod) ${VALUE}|${VALUE} operator (?:unseal|init|raft|rekey|rotate|migrate))`,
  'gu',
);

/** A sentence may use the name of a command as a noun: "write it as for bao kv get", "the output of bao status". */
const AS_NOUN = /\b(?:as|as in|of|for|from|that) $/;

/** The first command in a text that tells its reader to run it; undefined if there is none. */
export function commandIn(text: string): string | undefined {
  if (text === 'kubectl openbao') return undefined;
  const found = text.matchAll(COMMAND).find(({ index }) => !AS_NOUN.test(text.slice(0, index)));
  return found && text.slice(found.index, found.index + 40).replaceAll(VALUE, '…');
}

/** Properties with the texts of `--help` and of reference pages. Examples have tests of their own. */
const DOCUMENTATION: ReadonlySet<string> = new Set([
  'description',
  'details',
  'comment',
  'success',
  'passesOn',
  'summary',
  'help',
  'examples',
]);

function isDocumentation(node: Rule.Node | null): boolean {
  if (node === null) return false;
  if (node.type === 'Property' && node.key.type === 'Identifier' && DOCUMENTATION.has(node.key.name)) return true;
  const callee = node.type === 'CallExpression' ? node.callee : undefined;
  if (callee?.type === 'MemberExpression' && callee.property.type === 'Identifier')
    if (callee.property.name === 'describe') return true;
  return isDocumentation(node.parent);
}

/** An ESLint rule that refuses a command in a string. */
export const noCommandTexts: Rule.RuleModule = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { command: '"{{command}}": take a printed command from src/printed or src/advice/actions.ts.' },
  },
  create: (context) => {
    const check = (node: Rule.Node, text: string): void => {
      const command = commandIn(text);
      if (command !== undefined && !isDocumentation(node))
        context.report({ node, messageId: 'command', data: { command } });
    };
    return {
      // Only the Markdown of reference pages has a command between backticks in a plain string.
      Literal: (node) => check(node, typeof node.value === 'string' ? node.value.replaceAll(/`[^`]+`/g, '') : ''),
      TemplateLiteral: (node) => check(node, node.quasis.map(({ value }) => value.raw).join(VALUE)),
    };
  },
};
