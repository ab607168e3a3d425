package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_VERSION;
import static dev.sluice.config.read.vrrp.TransportKeywords.UNICAST_SRC_IP;

import dev.sluice.config.read.address.InterfaceNames;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.net.Inet6Address;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keywords of {@code vrrp_instance} that most other rules depend on. */
public final class InstanceKeywords {
  static final Block<InstanceBuilder> ROWS = Block.part();

  public static final Setting<Word> INTERFACE =
      ROWS.value("interface", Types.word("INTERFACE"), InstanceKeywords::device)
          .meaning("The interface for adverts, and the default interface of the addresses.");

  /** 0: it is written, and faulty. */
  static final Setting<Integer> VIRTUAL_ROUTER_ID =
      ROWS.value(
              "virtual_router_id",
              Types.orElse(Types.exactly(1, 255), 0),
              InstanceKeywords::routerId)
          .faultMeans("the daemon does not start without it")
          .meaning("Identifies the group on its network segment. Required.");

  /** True: MASTER. Without this line, an owner starts as MASTER. */
  static final Setting<Boolean> STATE =
      ROWS.value("state", new State(), InstanceKeywords::state)
          .standard("BACKUP")
          .meaning("The initial state; only a hint for the first seconds.");

  private static final int USUAL_PRIORITY = 100;

  /** A faulty one is not left out: state MASTER without a priority is the owner. */
  static final Setting<Integer> PRIORITY =
      ROWS.value("priority", Types.orElse(Types.exactly(1, 255), USUAL_PRIORITY))
          .byDefault(USUAL_PRIORITY)
          .meaning("The highest priority becomes MASTER; 255 is the owner of the addresses.");

  static final Setting<Duration> ADVERT_INT =
      ROWS.value("advert_int", Types.exactSeconds("0.01", "255"))
          .byDefault(Duration.ofSeconds(1))
          .meaning("Seconds between two adverts: whole ones with version 2, steps of 0.01 with 3.");

  static final Setting<Integer> VERSION =
      ROWS.value("version", Types.integer(2, 3), InstanceKeywords::version)
          .inherits(VRRP_VERSION)
          .meaning("VRRP version.");

  static final Setting<String> VRF =
      ROWS.value("vrf", Types.text("NAME"), InstanceKeywords::vrf)
          .meaning("The VRF in which a unicast instance without an interface sends and receives.");

  private static final Setting<Boolean> NATIVE_IPV6 =
      ROWS.flag("native_ipv6", InstanceKeywords::nativeIpv6)
          .meaning("Use IPv6 if no address determines the family.");

  private InstanceKeywords() {}

  /** Whether its adverts use IPv6, as far as the lines until here tell. */
  static boolean ipv6(InstanceBuilder b) {
    if (!b.addresses.isEmpty()) {
      return b.addresses.getFirst().address() instanceof Inet6Address;
    }
    if (b.has(UNICAST_SRC_IP)) {
      return b.get(UNICAST_SRC_IP) instanceof Inet6Address;
    }
    if (!b.peers.isEmpty()) {
      return b.peers.getFirst().address() instanceof Inet6Address;
    }
    return b.get(NATIVE_IPV6);
  }

  /** Null: it has none. */
  static @Nullable String interfaceName(Values b) {
    return b.has(INTERFACE) ? b.get(INTERFACE).text() : null;
  }

  private static @Nullable Word device(Values b, Word name, Args args) {
    if (name.text().equals("lo")) {
      args.invalid(
          name,
          "loopback",
          "VRRP cannot run on the loopback interface",
          "name the interface that faces the other routers");
      return null;
    }
    InterfaceNames.check(args.context(), name);
    return name;
  }

  /** As keepalived: the first counts, and below an interface it need not exist. */
  private static @Nullable String vrf(Values b, String name, Args args) {
    Word word = args.words().get(1);
    if (name.equals("lo")) {
      args.invalid(
          word, "loopback", "the loopback interface is not a VRF", "'ip vrf show' lists them");
      return null;
    }
    if (b.has(VRF)) {
      args.diagnostics()
          .error(
              args.line(),
              "duplicate",
              "'vrf' is set above this line",
              b.get(VRF) + " is used",
              "keep one of the two");
      return null;
    }
    if (!b.has(INTERFACE)) {
      InterfaceNames.check(args.context(), word);
    }
    return name;
  }

  private static @Nullable Integer routerId(Values b, Integer id, Args args) {
    return id == 0 && b.has(VIRTUAL_ROUTER_ID) ? null : id;
  }

  private static @Nullable Boolean state(Values b, Boolean master, Args args) {
    if (b.get(STATE, false) && !master) {
      args.diagnostics()
          .error(
              args.line(),
              "duplicate",
              "'state MASTER' is set above this line",
              "MASTER is used",
              "keep one of the two");
      return null;
    }
    return master;
  }

  /** As keepalived, which the other router may run: the first counts, and IPv6 is known to be 3. */
  private static @Nullable Integer version(InstanceBuilder b, int value, Args args) {
    int former = b.has(VERSION) ? b.get(VERSION) : ipv6(b) ? 3 : value;
    if (value != former) {
      args.diagnostics()
          .error(
              args.end(),
              "version",
              "version " + value + " comes too late",
              former + " is used",
              "write version once, above the addresses");
      return null;
    }
    return value;
  }

  private static Boolean nativeIpv6(Values b, Boolean on, Args args) {
    b.set(VERSION, 3);
    return on;
  }

  /** MASTER or BACKUP; anything else is BACKUP, and reported. */
  private static final class State implements ValueType<Boolean> {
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
  }
}
