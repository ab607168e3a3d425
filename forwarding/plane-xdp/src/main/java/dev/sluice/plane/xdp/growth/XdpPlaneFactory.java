package dev.sluice.plane.xdp.growth;

import dev.sluice.linux.AvailableMemory;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneFactory;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.Remains;
import dev.sluice.plane.xdp.XdpPlane;
import dev.sluice.plane.xdp.maps.StartRefusal;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.PlaneSize;
import dev.sluice.plane.xdp.options.XdpMode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Makes eBPF planes that grow with what they hold. */
public final class XdpPlaneFactory implements PlaneFactory {
  private final Options plain;

  /**
   * Makes none yet.
   *
   * @param runtimeDir tells planes of one network namespace apart
   * @param mode {@code auto}, {@code native}, {@code generic} or {@code tc}
   */
  public XdpPlaneFactory(Path runtimeDir, String mode) {
    plain = Options.of(runtimeDir, XdpMode.valueOf(mode.toUpperCase(Locale.ROOT)), List.of());
  }

  @Override
  public Plane open(PlaneSpec spec, Executor owner) {
    Sizing sizing = Sizing.of(spec);
    XdpPlane first = XdpPlane.open(sizing.over(plain, sizing.least()), spec);
    return new GrowingPlane(first, sizing, this::larger, owner);
  }

  @Override
  public boolean isLeftBehind() {
    return XdpPlane.isLeftBehind(plain);
  }

  /** Why this process can never have such a plane, in a few words; empty: it may. */
  public static Optional<String> lacking() {
    return XdpPlane.lacking();
  }

  /** Whether {@link #open} has failed because this kernel does not take the programs. */
  public static boolean isRefusal(PlaneException failure) {
    return StartRefusal.isOfPrograms(failure.getCause()) && lacking().isEmpty();
  }

  /**
   * Loads the programs of a first plane, with the smallest tables, and drops them. That may take
   * seconds.
   *
   * @return false: this kernel refuses them
   * @throws PlaneException when the attempt shows nothing, for lack of memory or libbpf
   */
  public boolean tryPrograms(PlaneSpec spec) {
    Sizing sizing = Sizing.of(PlaneSpec.NONE);
    try {
      XdpPlane.tryPrograms(sizing.over(plain, sizing.least()).withIpv6(spec.ipv6()), spec);
      return true;
    } catch (BpfException | SyscallException | UnsatisfiedLinkError e) {
      if (StartRefusal.isOfPrograms(e)) {
        return false;
      }
      throw new PlaneException(String.valueOf(e.getMessage()).lines().findFirst().orElse(""), e);
    }
  }

  /** Whether a killed daemon has left anything, even if it could not be taken over. */
  public boolean hasRemains() {
    return Remains.exist(plain);
  }

  /** Removes what a killed daemon has left; its connections are forgotten. */
  public void removeLeftBehind() {
    Remains.remove(plain);
  }

  private XdpPlane larger(Sizing sizing, PlaneSize size) {
    Options options = sizing.over(plain, size);
    long needed = XdpPlane.bytes(options);
    long there = AvailableMemory.bytes();
    if (needed > there / 2) {
      throw new PlaneException(
          "its tables take %,d MB, and this machine or container has %,d MB of memory left"
              .formatted(needed >> 20, there >> 20));
    }
    if (!XdpPlane.isReplaceable(options)) {
      // A new one would stand behind it, and nothing that is changed would reach the packets.
      throw new PlaneException(
          "its files in /sys/fs/bpf cannot be found. If another bpffs was mounted over them,"
              + " 'umount /sys/fs/bpf' brings them back");
    }
    return XdpPlane.open(options, sizing.spec());
  }
}
