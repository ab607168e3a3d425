package dev.sluice.director.port;

/**
 * What the command line decides for the life of a director.
 *
 * @param vrrp whether VRRP instances run
 * @param services whether services are served and checked
 */
public record Options(boolean vrrp, boolean services, PlanePolicy plane) {
  /** Those of {@code sluice run}. */
  public static final Options DEFAULT = new Options(true, true, PlanePolicy.IF_NEEDED);

  /** When a plane is loaded. */
  public enum PlanePolicy {
    NEVER,
    IF_NEEDED,
    ALWAYS
  }
}
