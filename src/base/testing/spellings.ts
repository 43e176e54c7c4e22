/**
 * Ways to write an attribute `v` in HCL 1, with the value that a server reads. `integration/sandbox` compares them with
 * a real one.
 */
export const SPELLINGS: readonly (readonly [name: string, text: string, value: unknown])[] = [
  ['a plain string', 'v = "a"', 'a'],
  ['a quoted name', '"v" = "a"', 'a'],
  ['a comma after it', 'v = "a",', 'a'],
  ['a value on the next line', 'v =\n  "a"', 'a'],
  ['another attribute on its line', 'v = "a" other = "b"', 'a'],
  ['comments around it', '# v = "x"\n/* v = "y"\n*/ v /**/ = "a" // v = "z"', 'a'],
  ['signs of comments in a string', 'v = "https://a/#b /* c */"', 'https://a/#b /* c */'],
  ['escapes', String.raw`v = "\"\\\n\t"`, '"\\\n\t'],
  ['escapes of characters and bytes', String.raw`v = "\u00e4\U0001F511\xc3\xa4\101"`, 'ä🔑äA'],
  ['letters of any script', 'v = "ключ"', 'ключ'],
  ['dollars and percents', 'v = "a$b$$c%{d}$"', 'a$b$$c%{d}$'],
  ['an interpolation', 'v = "${file("a{b}")}c"', '${file("a{b}")}c'],
  ['a heredoc', 'v = <<EOT\n a # b\n"}\nEOT', ' a # b\n"}\n'],
  ['a heredoc with its marker in the text', 'v = <<EOT\nEOT2\nno EOT\nEOT', 'EOT2\nno EOT\n'],
  ['an indented heredoc', 'v = <<-EOT\n    a\n  b\n  EOT', '  a\nb\n'],
  ['a heredoc that is not indented enough', 'v = <<-EOT\n    a\nb\n  EOT', '    a\nb\n'],
  ['a heredoc with CRLF', 'v = <<EOT\r\na\r\nEOT\r', 'a\n'],
  ['a boolean', 'v = true', true],
  ['a negative number', 'v = -12', -12],
  ['a hexadecimal number', 'v = 0x1087', 4231],
  ['an octal number', 'v = 0700', 448],
  ['a fraction', 'v = 1.5e2', 150],
  ['a list', 'v = [\n"a", # one\n2,\n]', ['a', 2]],
];
