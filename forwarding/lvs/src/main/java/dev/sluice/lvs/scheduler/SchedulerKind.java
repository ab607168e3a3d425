package dev.sluice.lvs.scheduler;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The scheduling algorithms that a service can use ({@code lb_algo}). All except {@link #MAGLEV}
 * are those of IPVS and have its names, such as {@code wlc} for weighted least connections.
 * docs/development/ipvs.md#schedulers describes each of them.
 */
public enum SchedulerKind {
  RR(Family.ROTATION),
  WRR(Family.ROTATION),
  LC(Family.LOAD),
  WLC(Family.LOAD),
  SED(Family.LOAD),
  NQ(Family.LOAD),
  FO(Family.LOAD),
  OVF(Family.LOAD),
  LBLC(Family.LOAD),
  LBLCR(Family.LOAD),
  TWOS(Family.RANDOM),
  SH(Family.HASH),
  DH(Family.HASH),
  MH(Family.HASH),
  /**
   * A scheduler that only sluice has. It works like {@code mh} with its fallback flag, which gives
   * a client another server if the hashed one is unavailable. Unlike with {@code mh}, all directors
   * with the same alive servers choose the same server for a client.
   */
  MAGLEV(Family.HASH);

  /** Groups the schedulers by the input on which their choice depends. */
  public enum Family {
    /** The choice depends on the previous choices. */
    ROTATION,
    /** The choice depends on the servers' connection counts. */
    LOAD,
    /** The choice is random. */
    RANDOM,
    /** The choice depends on a hash of the packet's addresses. */
    HASH
  }

  private static final Map<String, Optional<SchedulerKind>> BY_LABEL =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(k -> k.label, Optional::of));

  private final Family family;
  private final String label = name().toLowerCase(Locale.ROOT);

  SchedulerKind(Family family) {
    this.family = family;
  }

  public Family family() {
    return family;
  }

  /**
   * Returns whether this scheduler prefers a particular server for a client, so that a lost packet
   * must not move the client to another server.
   */
  public boolean prefersServer() {
    return family == Family.HASH || this == FO || this == OVF || this == LBLC || this == LBLCR;
  }

  /** Returns the lowercase name that configurations and listings use. */
  public String label() {
    return label;
  }

  /** Returns the scheduler with the given name, or empty if the name is unknown. */
  public static Optional<SchedulerKind> named(String label) {
    return BY_LABEL.getOrDefault(label, Optional.empty());
  }
}
