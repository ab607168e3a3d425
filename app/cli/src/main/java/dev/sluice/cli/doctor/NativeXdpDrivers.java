package dev.sluice.cli.doctor;

import dev.sluice.linux.KernelVersion;
import java.util.Set;

/**
 * A table of the network drivers whose native XDP can also send redirected frames ({@code
 * ndo_xdp_xmit}), and of the drawbacks of native XDP with each. {@link XdpHookCheck} suggests
 * native XDP only for these drivers; other devices use tcx
 * (docs/concepts/forwarding.md#interfaces-and-hooks). Drivers are named as in {@code
 * /sys/class/net/DEV/device/driver}.
 */
final class NativeXdpDrivers {
  private static final Set<String> NATIVE =
      Set.of(
          "virtio_net",
          "i40e",
          "ice",
          "ixgbe",
          "igb",
          "igc",
          "mlx5_core",
          "bnxt_en",
          "ena",
          "qede",
          "sfc",
          "hv_netvsc",
          "mana",
          "gve",
          "mvneta",
          "mvpp2",
          "fsl_dpaa2_eth",
          "fsl_enetc",
          "fsl_dpa",
          "stmmac",
          "rvu_nicpf",
          "atlantic",
          "ionic",
          "vmxnet3",
          "xen_netfront",
          "vif",
          "fec",
          "tsnep",
          "am65-cpsw-nuss",
          "lan966x",
          "octeontx2-nicpf",
          "octeontx2-nicvf",
          "rvu_nicvf");

  private NativeXdpDrivers() {}

  /**
   * Returns the drawbacks of native XDP with this driver, as a clause that follows the words
   * "native XDP".
   */
  static String describeDrawbacks(String driver) {
    return switch (driver) {
      case "virtio_net" -> "pauses the queues, and limits the MTU and offloads";
      case "vmxnet3" -> "resets the link, and is lost at each later reset";
      case "ena", "gve" -> "resets the link, limits the MTU, and needs half of the queues";
      case "hv_netvsc" -> "needs LRO off, and is not used beside a virtual function";
      default -> "may reset the link, and rules out jumbo frames";
    };
  }

  static boolean supportsRedirect(String driver, String kernelRelease) {
    boolean tooEarly =
        driver.equals("hv_netvsc") && !KernelVersion.parse(kernelRelease).atLeast(5, 19);
    return NATIVE.contains(driver) && !tooEarly;
  }
}
