package dev.sluice.director.port;

/**
 * Whether the plane drops the TCP segments that it would reset. When two masters meet, clients are
 * here before the director has heard of it. So VRRP's thread begins the hold, and the director ends
 * it.
 *
 * @param held by the director
 * @param armed whether a contest begins a hold: not without {@code connection_sync}
 * @param contests those of {@link VrrpStatus#contests} that the director has heard of
 */
public record ResetHold(boolean held, boolean armed, long contests) {
  /** Before the director has spoken. */
  public static final ResetHold NONE = new ResetHold(false, false, 0);

  /** Whether the plane holds resets back, after so many contests. */
  public boolean isOn(long contestsNow) {
    return held || (armed && contestsNow > contests);
  }
}
