package dev.sluice.check;

/**
 * What a check does when the servers that count as down are tried again ({@link
 * CheckerState#recheck}). Unless it is {@link #NONE}, its verdict is doubted until the end of the
 * first try that began after the request, whatever the result.
 */
public enum Recheck {
  /** Nothing: the server is not down, and no try is under way that could bring it down. */
  NONE,
  /** The next try is due now. */
  NOW,
  /** The try that is under way is cancelled, as what it sent may be lost; the next is due now. */
  RESTART,
  /** The try that is under way goes on, and the next is due when it ends. */
  AFTERWARDS
}
