/** Reasons, each with its meaning and its fix in Markdown. `docs/reference/conditions.md` is made of them. */
export type ReasonTexts = Readonly<Record<string, string>>;

/** What the reference says about one type of condition. */
export interface ConditionText {
  readonly description: string;
  readonly reasons: ReasonTexts;
}
