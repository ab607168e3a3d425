package dev.sluice.daemon.plane;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.plane.ipvs.IpvsPlaneFactory;
import dev.sluice.plane.xdp.growth.XdpPlaneFactory;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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

  /** The reason for IPVS after a real load. */
  static final String REFUSED = "this kernel refuses the eBPF programs";

  /**
   * What a machine can do; each is asked only if it counts, as asking for IPVS loads its module.
   *
   * @param last the kind that has forwarded last; null: none has
   * @param xdpForwards whether a killed daemon has left its programs
   * @param bpfLack why programs cannot be loaded, whatever they are; empty: they may
   * @param refuses loads the plane's programs for a trial, which takes seconds
   * @param ipvsLack why there is no IPVS; empty: there is
   */
  record Machine(
      @Nullable Kind last,
      BooleanSupplier xdpForwards,
      Supplier<Optional<String>> bpfLack,
      BooleanSupplier refuses,
      Supplier<Optional<String>> ipvsLack) {
    static Machine here(@Nullable Kind last, BooleanSupplier xdpForwards, BooleanSupplier refuses) {
      return new Machine(
          last, xdpForwards, XdpPlaneFactory::lacking, refuses, IpvsPlaneFactory::lacking);
    }
  }

  /** Why this process cannot drive the kernel's IPVS, with the remedy; empty: it can. */
  public static Optional<String> ipvsLack() {
    return IpvsPlaneFactory.lacking();
  }

  /**
   * Decides before the load; {@link #afterRefusal} may follow for {@code auto}.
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
    if (lack != null) {
      return withoutBpf(lack, null, machine);
    }
    // Whether IPVS goes on must be known before VRRP starts. Others learn it from their first load.
    return machine.last == Kind.IPVS && machine.refuses.getAsBoolean()
        ? withoutBpf(REFUSED, null, machine)
        : new PlaneDecision(Kind.XDP, "BPF is available");
  }

  /**
   * What {@code auto} comes to when the kernel has refused the programs. With XDP nothing is
   * forwarded, and the load is tried again.
   *
   * @param beyondIpvs what the file has and IPVS cannot serve; null: nothing
   */
  static PlaneDecision afterRefusal(@Nullable String beyondIpvs, Machine machine) {
    return withoutBpf(REFUSED, machine.last == Kind.IPVS ? null : beyondIpvs, machine);
  }

  private static PlaneDecision withoutBpf(
      String why, @Nullable String beyondIpvs, Machine machine) {
    if (machine.last == Kind.XDP || machine.xdpForwards.getAsBoolean()) {
      return new PlaneDecision(Kind.XDP, "this director has forwarded by eBPF before");
    }
    if (beyondIpvs != null) {
      return new PlaneDecision(Kind.XDP, beyondIpvs);
    }
    return machine.ipvsLack.get().isEmpty()
        ? new PlaneDecision(Kind.IPVS, why)
        : new PlaneDecision(Kind.XDP, "the kernel's IPVS cannot be used either");
  }

  /** Whether it is the kernel's IPVS. */
  public boolean ipvs() {
    return kind == Kind.IPVS;
  }
}
