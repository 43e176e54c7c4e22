/** The status and headers of a response. */
export interface ResponseHead {
  readonly status: number;
  /** Names are in lower case. Of a repeated header, this has the first value. */
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * The most bytes between two pieces of the body, or before the first: all heads, a chunk size, or the trailers. As in
 * Node.
 */
const MAX_FRAMING_BYTES = 16_384;

const TOKEN = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const TEXT = '[\\t\\x20-\\x7e\\x80-\\xff]*';
const STATUS_LINE = new RegExp(`^HTTP/1\\.[01] ([1-9]\\d\\d)(?: ${TEXT})?$`);
const HEADER_LINE = new RegExp(`^(${TOKEN}):(${TEXT})$`);
const CHUNK_LINE = new RegExp(`^([0-9A-Fa-f]+)(?:;${TOKEN}(?:=(?:${TOKEN}|"[ !#-\\[\\]-~]*"))?)*$`);

/** Headers that decide where the body ends. */
const FRAMING_HEADERS = ['content-length', 'transfer-encoding'];

/** What comes next. The body of a response with `until-close` ends with the connection. */
type State = 'status' | 'header' | 'body' | 'until-close' | 'chunk-size' | 'chunk' | 'trailer' | 'done';

/**
 * Parses one HTTP/1.1 response to a GET from the bytes of a connection: its head, and the body without its chunked
 * coding. It skips informational responses, and refuses whatever is malformed or ambiguous.
 */
export class ResponseParser {
  /** Undefined until the final head is complete. */
  head: ResponseHead | undefined;
  readonly #body: (from: Buffer, start: number, end: number) => void;
  readonly #headers = new Map<string, string>();
  #state: State = 'status';
  #status = 0;
  #line = '';
  #framingBytes = 0;
  /** Bytes of the body before the next line, or before its end. */
  #left = 0;

  /** @param body gets the position of each piece of the body in the given bytes, which are reused afterwards */
  constructor(body: (from: Buffer, start: number, end: number) => void) {
    this.#body = body;
  }

  /** Whether the whole body has been parsed. */
  get done(): boolean {
    return this.#state === 'done';
  }

  /**
   * Takes the next bytes of the connection.
   * @throws {Error} if they are not valid HTTP; the parser must not be used afterwards
   */
  write(bytes: Buffer): void {
    let at = 0;
    while (at < bytes.length && !this.done) at = this.#left > 0 ? this.#takeBody(bytes, at) : this.#takeLine(bytes, at);
  }

  /**
   * Call it when the server has closed the connection without an error. For a truncated body, {@link done} stays false.
   */
  end(): void {
    if (this.#state === 'until-close') this.#state = 'done';
  }

  #takeBody(bytes: Buffer, at: number): number {
    const end = Math.min(bytes.length, at + this.#left);
    this.#body(bytes, at, end);
    this.#left -= end - at;
    this.#framingBytes = 0;
    if (this.#left === 0 && this.#state === 'body') this.#state = 'done';
    return end;
  }

  #takeLine(bytes: Buffer, at: number): number {
    const newline = bytes.indexOf(10, at);
    const end = newline < 0 ? bytes.length : newline + 1;
    this.#framingBytes += end - at;
    if (this.#framingBytes > MAX_FRAMING_BYTES) throw invalid(`its headers exceed ${MAX_FRAMING_BYTES} bytes`);
    this.#line += bytes.toString('latin1', at, end);
    if (newline < 0) return end;
    const line = this.#line;
    this.#line = '';
    if (!line.endsWith('\r\n')) throw invalid('a line does not end with CRLF', line);
    this.#parseLine(line.slice(0, -2));
    return end;
  }

  #parseLine(line: string): void {
    if (this.#state === 'status') this.#parseStatus(line);
    else if (this.#state === 'header') this.#parseHeader(line);
    else if (this.#state === 'chunk-size') this.#parseChunkSize(line);
    else if (this.#state === 'trailer') this.#parseTrailer(line);
    else if (line === '') this.#state = 'chunk-size';
    else throw invalid('a chunk is longer than its size');
  }

  #parseStatus(line: string): void {
    const status = STATUS_LINE.exec(line)?.[1];
    if (status === undefined) throw invalid('bad status line', line);
    if (line.startsWith('HTTP/1.0 1')) throw invalid('HTTP/1.0 has no informational responses', line);
    this.#status = Number(status);
    this.#headers.clear();
    this.#state = 'header';
  }

  #parseHeader(line: string): void {
    if (line === '') {
      this.#endHead();
      return;
    }
    const [name, value] = splitHeader(line);
    if (!this.#headers.has(name)) this.#headers.set(name, value);
    else if (FRAMING_HEADERS.includes(name)) throw invalid(`${name} is repeated`);
  }

  #endHead(): void {
    const status = this.#status;
    const length = bodyLength(this.#headers);
    if (status < 200) {
      this.#skipInformational();
      return;
    }
    this.head = { status, headers: Object.fromEntries(this.#headers) };
    if (length === 0 || status === 204 || status === 304) this.#state = 'done';
    else if (length === 'chunked') this.#state = 'chunk-size';
    else {
      this.#state = length === Infinity ? 'until-close' : 'body';
      this.#left = length;
    }
  }

  #skipInformational(): void {
    if (this.#status === 101) throw invalid('it switches the protocol');
    const misplaced = [...FRAMING_HEADERS, 'connection', 'proxy-connection'].find((name) => this.#headers.has(name));
    if (misplaced !== undefined) throw invalid(`an informational response has ${misplaced}`);
    this.#state = 'status';
  }

  #parseChunkSize(line: string): void {
    const size = Number.parseInt(CHUNK_LINE.exec(line)?.[1] ?? '', 16);
    if (!Number.isSafeInteger(size)) throw invalid('bad chunk size', line);
    this.#left = size;
    this.#state = size === 0 ? 'trailer' : 'chunk';
  }

  #parseTrailer(line: string): void {
    if (line === '') this.#state = 'done';
    else if (FRAMING_HEADERS.includes(splitHeader(line)[0])) throw invalid('bad trailer', line);
  }
}

/** The name in lower case, and the value. */
function splitHeader(line: string): [string, string] {
  const [, name, value] = HEADER_LINE.exec(line) ?? [];
  if (name === undefined || value === undefined) throw invalid('bad header', line);
  const lower = name.toLowerCase();
  // Parsers disagree about tabs around these values.
  if (FRAMING_HEADERS.includes(lower) && value.includes('\t')) throw invalid('bad header', line);
  // Not `trim`, which also removes the byte 0xa0.
  return [lower, /[^ \t](?:.*[^ \t])?/.exec(value)?.[0] ?? ''];
}

/** The length in bytes that the headers announce; infinite if they announce none. */
function bodyLength(headers: ReadonlyMap<string, string>): number | 'chunked' {
  const [length, coding] = FRAMING_HEADERS.map((name) => headers.get(name));
  if (coding !== undefined) {
    if (length !== undefined) throw invalid('it has both content-length and transfer-encoding');
    if (coding.toLowerCase() !== 'chunked') throw invalid('unsupported transfer-encoding', coding);
    return 'chunked';
  }
  if (length === undefined) return Infinity;
  if (!/^\d{1,15}$/.test(length)) throw invalid('bad content-length', length);
  return Number(length);
}

function invalid(problem: string, text?: string): Error {
  const shown = text === undefined ? '' : ` "${text.slice(0, 40).replace(/[^ -~]/g, '?')}"`;
  return new Error(`the response is not valid HTTP: ${problem}${shown}`);
}
