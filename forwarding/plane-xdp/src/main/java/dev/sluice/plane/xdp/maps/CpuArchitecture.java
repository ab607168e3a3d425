package dev.sluice.plane.xdp.maps;

import dev.sluice.lvs.PlaneException;

/**
 * The CPU architectures on which the eBPF plane runs. Their memory models differ, so the BPF
 * programs are compiled separately for each, with the memory barriers that it needs ({@code
 * include/order.h}).
 */
public enum CpuArchitecture {
  X86_64(""),
  ARM64("_arm64");

  /** The suffix in the names of the BPF objects that are compiled for this architecture. */
  final String suffix;

  CpuArchitecture(String suffix) {
    this.suffix = suffix;
  }

  /**
   * Returns the architecture of this host.
   *
   * @throws PlaneException if the plane does not support it
   */
  public static CpuArchitecture current() {
    return of(System.getProperty("os.arch"));
  }

  /**
   * Returns the architecture with this name, or throws a {@link PlaneException} if the plane does
   * not support it.
   *
   * @param architecture a value of the system property {@code os.arch}
   */
  public static CpuArchitecture of(String architecture) {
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
