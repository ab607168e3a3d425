package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.address.InterfaceNames;
import dev.sluice.config.read.track.TrackRows;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Keyword;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_instance}. */
final class InstanceTable {
  static final Block<InstanceBuilder> TABLE = Block.named("vrrp_instance");

  private InstanceTable() {}

  private static void identity() {
    TABLE
        .rowAt(
            "interface",
            Types.text("INTERFACE"),
            (b, v, a) -> {
              Word word = a.words().get(1);
              if (v.equals("lo")) {
                a.invalid(
                    word,
                    "loopback",
                    "VRRP cannot run on the loopback interface",
                    "name the interface that faces the other routers");
                return;
              }
              b.interfaceName = word;
              b.trackers.config.unknownDevice |= InterfaceNames.missing(a.context(), word);
            })
        .meaning("The interface for adverts, and the default interface of the addresses.");
    TABLE
        .rowAt(
            "virtual_router_id",
            Types.orElse(Types.map(Types.exactly(1, 255), Integer::longValue), 0L),
            (b, v, a) -> {
              if (v == 0) {
                b.virtualRouterIdFaulty = true;
                return;
              }
              b.virtualRouterId = v.intValue();
              b.virtualRouterIdAt = a.end();
            })
        .faultMeans("the daemon does not start without it")
        .meaning("Identifies the group on its network segment. Required.");
    TABLE
        .rowAt(
            "state",
            STATE,
            (b, v, a) -> {
              if (Boolean.TRUE.equals(b.stateMaster) && !v) {
                a.diagnostics()
                    .error(
                        a.line(),
                        "duplicate",
                        "'state MASTER' is set above this line",
                        "MASTER is used",
                        "keep one of the two");
                return;
              }
              b.stateMaster = v;
              b.stateAt = a.line();
            })
        .standard("BACKUP")
        .meaning("The initial state; only a hint for the first seconds.");
    TABLE
        .row(
            "priority",
            // A faulty one is none: state MASTER without a priority is the owner.
            Types.orElse(Types.map(Types.exactly(1, 255), Integer::longValue), 100L),
            (b, v) -> {
              b.priorityWritten = true;
              b.priority = v.intValue();
            })
        .standard("100")
        .meaning("The highest priority becomes MASTER; 255 is the owner of the addresses.");
    TABLE
        .rowAt(
            "advert_int",
            Types.exactSeconds("0.01", "255"),
            (b, v, a) -> {
              b.advertInterval = v;
              b.advertIntervalAt = a.end();
            })
        .standard("1")
        .meaning("Seconds between two adverts: whole ones with version 2, steps of 0.01 with 3.");
    TABLE
        .rowAt("version", Types.longInteger(2, 3), InstanceTable::version)
        .standard("vrrp_version")
        .meaning("VRRP version.");
    TABLE
        .row("vrf", Types.text("NAME"), (b, v) -> b.vrf = v)
        .notYet()
        .meaning("VRF of a unicast instance without an interface.");
    TABLE
        .flag(
            "native_ipv6",
            b -> {
              b.nativeIpv6 = true;
              b.version = 3;
            })
        .meaning("Use IPv6 if no address determines the family.");
  }

  /** MASTER or BACKUP; anything else is BACKUP, and reported. */
  private static final ValueType<Boolean> STATE =
      new ValueType<>() {
        @Override
        public String syntax() {
          return "MASTER|BACKUP";
        }

        @Override
        public @Nullable Boolean read(Args args) {
          Word word = args.require("MASTER or BACKUP");
          if (word == null) {
            return null;
          }
          if (!word.text().equals("MASTER") && !word.text().equals("BACKUP")) {
            args.diagnostics()
                .error(
                    word.at(),
                    "unknown-value",
                    "unknown state '" + word.text() + "'",
                    "BACKUP is used",
                    "MASTER or BACKUP, in upper case");
            return false;
          }
          return word.text().equals("MASTER");
        }

        @Override
        public List<String> accepted() {
          return List.of("MASTER", "BACKUP");
        }

        @Override
        public List<String> refused() {
          return List.of("master", "FAULT");
        }

        @Override
        public List<String> words() {
          return accepted();
        }
      };

  /** As keepalived, which the other router may run: the first counts, and IPv6 is known to be 3. */
  private static void version(InstanceBuilder b, Long value, Args args) {
    int former = b.version != null ? b.version : b.ipv6() ? 3 : value.intValue();
    if (value != former) {
      args.diagnostics()
          .error(
              args.end(),
              "version",
              "version " + value + " comes too late",
              former + " is used",
              "write version once, above the addresses");
      return;
    }
    b.version = former;
  }

  private static void machinery() {
    TABLE
        .rowAt(
            "use_vmac",
            new VmacLine(false),
            (b, v, a) -> {
              b.vmac = v;
              b.vmacAt = a.line();
            })
        .meaning("Hold the addresses on a macvlan with the group's virtual MAC.");
    TABLE
        .flag("use_vmac_addr", b -> b.useVmacAddress = true)
        .meaning("A macvlan for addresses on other interfaces, too.");
    TABLE
        .rowAt(
            "vmac_xmit_base",
            Types.flag(),
            (b, v, a) -> {
              b.transmitOnBase = true;
              b.transmitOnBaseAt = a.at();
            })
        .meaning("Send and receive adverts on the parent of the macvlan.");
    TABLE
        .rowAt(
            "use_ipvlan",
            new VmacLine(true),
            (b, v, a) -> {
              b.ipvlan = v;
              b.vmacAt = a.line();
            })
        .meaning("Hold the addresses on an ipvlan.");
    TABLE
        .block(
            "auth_hmac",
            "",
            HmacBuilder.TABLE,
            (b, args) -> {
              b.hmacAt = args.at();
              return new HmacBuilder();
            },
            (b, child, context) -> b.hmac = child)
        .since("2.4")
        .meaning("Adverts carry an HMAC-SHA256.");
    TABLE
        .row(
            "kernel_rx_buf_size",
            Types.longInteger(0, Integer.MAX_VALUE),
            (b, v) -> b.receiveBuffer = v)
        .standard("the kernel's")
        .meaning("Receive buffer of the socket, in bytes.");
    TABLE
        .row("debug", Types.longInteger(0, 4), (b, v) -> {})
        .noEffect()
        .standard("0")
        .meaning("Without effect.");
    TABLE
        .flag("linkbeat_use_polling", b -> b.linkbeatPolling = true)
        .deprecated("use the block linkbeat_interfaces, outside the instances")
        .meaning("Poll the interface's carrier.");
    TABLE
        .row(
            "lvs_sync_daemon_interface",
            Types.text("INTERFACE"),
            (b, v) -> b.syncDaemonInterface = v)
        .deprecated("use lvs_sync_daemon in global_defs")
        .meaning("The same as lvs_sync_daemon INTERFACE inst with this instance.");
  }

  /** Whether no_accept, which strict mode implies, is without effect. */
  static boolean noAcceptIsNotBuilt() {
    Keyword<?> row = TABLE.find("no_accept");
    return row != null && row.built() == Keyword.Built.UNSUPPORTED;
  }

  static {
    identity();
    AddressRows.add(TABLE);
    UnicastRows.add(TABLE);
    ElectionRows.add(TABLE);
    AuthenticationRows.add(TABLE);
    TrackRows.rows(TABLE, b -> b.trackers);
    AnnouncementRows.add(TABLE);
    NotifyRows.add(TABLE);
    machinery();
  }
}
