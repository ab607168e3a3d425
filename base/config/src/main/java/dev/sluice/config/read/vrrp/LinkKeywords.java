package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.AddressKeywords.PROMOTE_SECONDARIES;
import static dev.sluice.config.read.vrrp.ElectionKeywords.DONT_TRACK_PRIMARY;
import static dev.sluice.config.read.vrrp.InstanceKeywords.VRF;

import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import org.jspecify.annotations.Nullable;

/** The keywords of {@code vrrp_instance} for its interface, and for a device of its own. */
final class LinkKeywords {
  static final Block<InstanceBuilder> VMACS = Block.part();
  static final Block<Values> ROWS = Block.part();

  static final Setting<VmacLine.Value> USE_VMAC =
      VMACS
          .value("use_vmac", new VmacLine(false), LinkKeywords::ownDevice)
          .meaning("Hold the addresses on a macvlan with the group's virtual MAC.");

  static final Setting<Boolean> USE_VMAC_ADDR =
      VMACS.flag("use_vmac_addr").meaning("A macvlan for addresses on other interfaces, too.");

  static final Setting<Boolean> VMAC_XMIT_BASE =
      VMACS
          .flag("vmac_xmit_base")
          .meaning("Send and receive adverts on the parent of the macvlan.");

  static final Setting<VmacLine.Value> USE_IPVLAN =
      VMACS
          .value("use_ipvlan", new VmacLine(true), LinkKeywords::ownDevice)
          .meaning("Hold the addresses on an ipvlan.");

  static {
    ROWS.value("debug", Types.integer(0, 4))
        .byDefault(0)
        .noEffect()
        .meaning("Read by keepalived and never used.");
  }

  private static final Setting<Boolean> POLL_CARRIER =
      ROWS.flag("linkbeat_use_polling")
          .deprecated("use the block linkbeat_interfaces, outside the instances")
          .meaning("Poll the interface's carrier.");

  private static final Setting<String> LVS_SYNC_DAEMON_INTERFACE =
      ROWS.value("lvs_sync_daemon_interface", Types.text("INTERFACE"))
          .deprecated("use lvs_sync_daemon in global_defs")
          .meaning("The same as lvs_sync_daemon INTERFACE inst with this instance.");

  private LinkKeywords() {}

  static VrrpInstance.Link build(Values b, @Nullable VirtualMac vmac) {
    return new VrrpInstance.Link(
        InstanceKeywords.interfaceName(b),
        vmac,
        b.has(InstanceKeywords.INTERFACE) ? null : b.find(VRF),
        !b.get(DONT_TRACK_PRIMARY),
        b.get(POLL_CARRIER),
        b.get(PROMOTE_SECONDARIES),
        b.find(LVS_SYNC_DAEMON_INTERFACE));
  }

  private static VmacLine.Value ownDevice(InstanceBuilder b, VmacLine.Value value, Args args) {
    b.vmacAt = args.line();
    return value;
  }
}
