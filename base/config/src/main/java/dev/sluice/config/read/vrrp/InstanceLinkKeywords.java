package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.VRF;
import static dev.sluice.config.read.vrrp.ElectionKeywords.DONT_TRACK_PRIMARY;
import static dev.sluice.config.read.vrrp.VirtualAddressKeywords.PROMOTE_SECONDARIES;

import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code vrrp_instance} for its link, mainly for a macvlan or ipvlan
 * device that holds its addresses, and builds their model.
 */
final class InstanceLinkKeywords {
  static final KeywordTable<VrrpInstanceBuilder> VMAC_KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static final Setting<VmacAndIpvlanOptionsType.Value> USE_VMAC =
      VMAC_KEYWORDS
          .value(
              "use_vmac",
              new VmacAndIpvlanOptionsType(false),
              InstanceLinkKeywords::recordVmacLocation)
          .meaning("Hold the addresses on a macvlan with the group's virtual MAC.");

  static final Setting<Boolean> USE_VMAC_ADDR =
      VMAC_KEYWORDS
          .flag("use_vmac_addr")
          .meaning("A macvlan for addresses on other interfaces, too.");

  static final Setting<Boolean> VMAC_XMIT_BASE =
      VMAC_KEYWORDS
          .flag("vmac_xmit_base")
          .meaning("Send and receive adverts on the parent of the macvlan.");

  static final Setting<VmacAndIpvlanOptionsType.Value> USE_IPVLAN =
      VMAC_KEYWORDS
          .value(
              "use_ipvlan",
              new VmacAndIpvlanOptionsType(true),
              InstanceLinkKeywords::recordVmacLocation)
          .meaning("Hold the addresses on an ipvlan.");

  static {
    KEYWORDS
        .value("debug", ValueTypes.integer(0, 4))
        .byDefault(0)
        .noEffect()
        .meaning("Read by keepalived and never used.");
  }

  private static final Setting<Boolean> POLL_CARRIER =
      KEYWORDS
          .flag("linkbeat_use_polling")
          .deprecated("use the block linkbeat_interfaces, outside the instances")
          .meaning("Poll the interface's carrier.");

  private static final Setting<String> LVS_SYNC_DAEMON_INTERFACE =
      KEYWORDS
          .value("lvs_sync_daemon_interface", ValueTypes.text("INTERFACE"))
          .deprecated("use lvs_sync_daemon in global_defs")
          .meaning("The same as lvs_sync_daemon INTERFACE inst with this instance.");

  private InstanceLinkKeywords() {}

  static VrrpInstance.Link build(VrrpInstanceBuilder b, @Nullable VirtualMac vmac) {
    return new VrrpInstance.Link(
        BasicInstanceKeywords.interfaceName(b),
        vmac,
        b.has(BasicInstanceKeywords.INTERFACE) ? null : b.find(VRF),
        !b.get(DONT_TRACK_PRIMARY),
        b.get(POLL_CARRIER),
        b.get(PROMOTE_SECONDARIES),
        b.find(LVS_SYNC_DAEMON_INTERFACE),
        b.secondPath);
  }

  private static VmacAndIpvlanOptionsType.Value recordVmacLocation(
      VrrpInstanceBuilder b, VmacAndIpvlanOptionsType.Value value, LineArguments args) {
    b.vmacAt = args.line();
    return value;
  }
}
