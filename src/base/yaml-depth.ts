import { Lexer, Parser } from 'yaml';
import { Failure } from './failure.ts';
import { MAX_DEPTH } from './named-file.ts';
import { type Words, words } from './words.ts';

/**
 * Refuses deeply nested YAML or JSON before it is parsed, which would take hundreds of megabytes and overflow the
 * stack.
 * @param source flag and path, for the message
 * @throws {Failure} `config`
 */
export function requireShallowYaml(text: string, source: Words): void {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    // The parser advances only while its tokens are read.
    Array.from(parser.next(lexeme));
    if (parser.stack.length > MAX_DEPTH) {
      throw new Failure('config', words`${source} is nested more than ${MAX_DEPTH} levels deep`, {
        hint: 'Check that this is the right file.',
      });
    }
  }
}
