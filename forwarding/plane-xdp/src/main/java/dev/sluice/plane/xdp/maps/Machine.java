package dev.sluice.plane.xdp.maps;

import dev.sluice.lvs.PlaneException;

/**
 * The processors that the plane runs on. They differ in the order in which others see what one
 * reads and writes, so each has programs of its own ({@code include/memory_order.h}).
 */
public enum Machine {
  X86_64(""),
  ARM64("_arm64");

  /** The end of the names of its programs' objects. */
  final String suffix;

  Machine(String suffix) {
    this.suffix = suffix;
  }

  /**
   * This machine.
   *
   * @throws PlaneException when the plane does not run on it
   */
  public static Machine here() {
    return of(System.getProperty("os.arch"));
  }

  /**
   * Returns the machine of a processor architecture.
   *
   * @param architecture as Java names it
   */
  public static Machine of(String architecture) {
    return switch (architecture) {
      case "amd64" -> X86_64;
      case "aarch64" -> ARM64;
      default ->
          throw new PlaneException(
              "the eBPF plane runs on x86-64 and arm64, and this machine is "
                  + architecture
                  + ": use one of those, --plane ipvs, or --plane none for VRRP and checks alone");
    };
  }
}
