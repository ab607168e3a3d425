package dev.sluice.lvs.scheduler;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The schedulers by IPVS's names, and one of our own. */
public enum SchedulerKind {
  RR(Family.TURN),
  WRR(Family.TURN),
  LC(Family.LEAST),
  WLC(Family.LEAST),
  SED(Family.LEAST),
  NQ(Family.LEAST),
  FO(Family.LEAST),
  OVF(Family.LEAST),
  LBLC(Family.LEAST),
  LBLCR(Family.LEAST),
  TWOS(Family.DRAW),
  SH(Family.HASH),
  DH(Family.HASH),
  MH(Family.HASH),
  /** As {@code mh} with fallback, but every director with the same live servers chooses alike. */
  MAGLEV(Family.HASH);

  /** The input that a choice depends on. */
  public enum Family {
    /** On the choices before. */
    TURN,
    /** On the servers' connections. */
    LEAST,
    /** On chance. */
    DRAW,
    /** On the packet's addresses. */
    HASH
  }

  private static final Map<String, Optional<SchedulerKind>> BY_LABEL =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(k -> k.label, Optional::of));

  private final Family family;
  private final String label = name().toLowerCase(Locale.ROOT);

  SchedulerKind(Family family) {
    this.family = family;
  }

  /** The input that a choice of this scheduler depends on. */
  public Family family() {
    return family;
  }

  /** Whether it matters which server a client gets, so that a lost packet must not change it. */
  public boolean prefersServer() {
    return family == Family.HASH || this == FO || this == OVF || this == LBLC || this == LBLCR;
  }

  /** As configurations and listings write it. */
  public String label() {
    return label;
  }

  /** The one of this name; empty: not known. */
  public static Optional<SchedulerKind> named(String label) {
    return BY_LABEL.getOrDefault(label, Optional.empty());
  }
}
