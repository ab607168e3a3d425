package dev.sluice.daemon.plane;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.plane.ipvs.IpvsPlaneFactory;
import dev.sluice.plane.xdp.growth.XdpPlaneFactory;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The kind of plane that is to forward. See docs/concepts/ipvs.md#choosing-the-plane.
 *
 * @param reason a clause that can follow "as"
 */
public record PlaneDecision(Kind kind, String reason) {
  /** The kinds of planes. */
  public enum Kind {
    XDP,
    IPVS;

    /** As options, keywords and {@code status} have it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * What a machine can do; each is asked only if it counts, as asking for IPVS loads its module.
   *
   * @param xdpForwards whether a killed daemon has left its programs
   * @param bpfLack why they cannot be loaded, whatever they are; empty: they may
   * @param ipvsLack why there is no IPVS; empty: there is
   */
  record Machine(
      BooleanSupplier xdpForwards,
      Supplier<Optional<String>> bpfLack,
      Supplier<Optional<String>> ipvsLack) {
    static Machine here(BooleanSupplier xdpForwards) {
      return new Machine(xdpForwards, XdpPlaneFactory::lacking, IpvsPlaneFactory::lacking);
    }
  }

  /** What a daemon with the rights of this process would choose for this {@code lvs_plane}. */
  public static PlaneDecision here(PlaneWish wish) {
    return of(wish, "lvs_plane", Machine.here(() -> false));
  }

  /** Why this process cannot drive the kernel's IPVS, with the remedy; empty: it can. */
  public static Optional<String> ipvsLack() {
    return IpvsPlaneFactory.lacking();
  }

  /**
   * Decides. How a load ends plays no part: one that fails is tried again.
   *
   * @param by the option or keyword that has the wish
   */
  static PlaneDecision of(PlaneWish wish, String by, Machine machine) {
    return switch (wish) {
      case XDP -> new PlaneDecision(Kind.XDP, by + " requests it");
      case IPVS -> new PlaneDecision(Kind.IPVS, by + " requests it");
      case AUTO -> auto(machine);
    };
  }

  private static PlaneDecision auto(Machine machine) {
    String lack = machine.bpfLack.get().orElse(null);
    if (lack == null) {
      return new PlaneDecision(Kind.XDP, "BPF is available");
    }
    if (machine.xdpForwards.getAsBoolean()) {
      return new PlaneDecision(Kind.XDP, "the programs of a killed daemon still forward");
    }
    return machine.ipvsLack.get().isEmpty()
        ? new PlaneDecision(Kind.IPVS, lack)
        : new PlaneDecision(Kind.XDP, "the kernel's IPVS cannot be used either");
  }

  /** Whether it is the kernel's IPVS. */
  public boolean ipvs() {
    return kind == Kind.IPVS;
  }
}
