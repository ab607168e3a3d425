package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.VRRP_VERSION;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.UNICAST_SRC_IP;

import dev.sluice.config.read.address.InterfaceNameValidator;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet6Address;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the basic keywords of {@code vrrp_instance}, on which most other rules depend: the
 * interface, the virtual router ID, the initial state, the priority, the advert interval and the
 * version.
 */
public final class BasicInstanceKeywords {
  static final KeywordTable<VrrpInstanceBuilder> KEYWORDS = KeywordTable.part();

  public static final Setting<ConfigToken> INTERFACE =
      KEYWORDS
          .value(
              "interface", ValueTypes.token("INTERFACE"), BasicInstanceKeywords::validateInterface)
          .meaning("The interface for adverts, and the default interface of the addresses.");

  /** The value is 0 if the line is present but invalid. */
  static final Setting<Integer> VIRTUAL_ROUTER_ID =
      KEYWORDS
          .value(
              "virtual_router_id",
              ValueTypes.orElse(ValueTypes.strictRange(1, 255), 0),
              BasicInstanceKeywords::validateRouterId)
          .invalidConsequence("the daemon does not start without it")
          .meaning("Identifies the group on its network segment. Required.");

  /**
   * The initial state, where true means MASTER. Without this line, only the address owner (priority
   * 255) starts as MASTER.
   */
  static final Setting<Boolean> STATE =
      KEYWORDS
          .value("state", new InitialStateType(), BasicInstanceKeywords::validateState)
          .defaultText("BACKUP")
          .meaning("The initial state; only a hint for the first seconds.");

  private static final int DEFAULT_PRIORITY = 100;

  /**
   * An invalid priority is replaced by the default instead of being ignored, because state MASTER
   * without a priority would make the instance the address owner.
   */
  static final Setting<Integer> PRIORITY =
      KEYWORDS
          .value("priority", ValueTypes.orElse(ValueTypes.strictRange(1, 255), DEFAULT_PRIORITY))
          .byDefault(DEFAULT_PRIORITY)
          .meaning("The highest priority becomes MASTER; 255 is the owner of the addresses.");

  static final Setting<Duration> ADVERT_INT =
      KEYWORDS
          .value("advert_int", ValueTypes.exactSeconds("0.01", "255"))
          .byDefault(Duration.ofSeconds(1))
          .meaning("Seconds between two adverts: whole ones with version 2, steps of 0.01 with 3.");

  static final Setting<Integer> VERSION =
      KEYWORDS
          .value("version", ValueTypes.integer(2, 3), BasicInstanceKeywords::validateVersion)
          .inherits(VRRP_VERSION)
          .meaning("The VRRP version of the instance.");

  static final Setting<String> VRF =
      KEYWORDS
          .value("vrf", ValueTypes.text("NAME"), BasicInstanceKeywords::validateVrf)
          .meaning("The VRF in which a unicast instance without an interface sends and receives.");

  private static final Setting<Boolean> NATIVE_IPV6 =
      KEYWORDS
          .flag("native_ipv6", BasicInstanceKeywords::nativeIpv6)
          .meaning("Use IPv6 if no address determines the family.");

  private BasicInstanceKeywords() {}

  /**
   * Returns whether the instance's adverts use IPv6, based on the lines that have been parsed so
   * far.
   */
  static boolean usesIpv6(VrrpInstanceBuilder b) {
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

  /** Returns the name of the instance's interface, or null if it has no {@code interface} line. */
  static @Nullable String interfaceName(ParsedValues b) {
    return b.has(INTERFACE) ? b.get(INTERFACE).text() : null;
  }

  private static @Nullable ConfigToken validateInterface(
      ParsedValues b, ConfigToken name, LineArguments args) {
    if (name.text().equals("lo")) {
      args.invalid(
          name,
          "loopback",
          "VRRP cannot run on the loopback interface",
          "name the interface that faces the other routers");
      return null;
    }
    InterfaceNameValidator.check(args.context(), name);
    return name;
  }

  /**
   * Validates a {@code vrf} line. As in keepalived, the first line wins, and the VRF need not exist
   * if an {@code interface} line precedes it.
   */
  private static @Nullable String validateVrf(ParsedValues b, String name, LineArguments args) {
    ConfigToken word = args.tokens().get(1);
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
      InterfaceNameValidator.check(args.context(), word);
    }
    return name;
  }

  /** Keeps an invalid line, which is parsed as 0, from overwriting an earlier value. */
  private static @Nullable Integer validateRouterId(
      ParsedValues b, Integer id, LineArguments args) {
    return id == 0 && b.has(VIRTUAL_ROUTER_ID) ? null : id;
  }

  private static @Nullable Boolean validateState(
      ParsedValues b, Boolean master, LineArguments args) {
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

  /**
   * Validates a {@code version} line. As in keepalived, which the other router may run, the first
   * line wins, and an IPv6 address above it has already selected version 3.
   */
  private static @Nullable Integer validateVersion(
      VrrpInstanceBuilder b, int value, LineArguments args) {
    int former = b.has(VERSION) ? b.get(VERSION) : usesIpv6(b) ? 3 : value;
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

  private static Boolean nativeIpv6(ParsedValues b, Boolean on, LineArguments args) {
    b.set(VERSION, 3);
    return on;
  }

  /**
   * Parses MASTER as true and BACKUP as false. Any other value is reported and treated as BACKUP.
   */
  private static final class InitialStateType implements ValueType<Boolean> {
    @Override
    public String syntax() {
      return "MASTER|BACKUP";
    }

    @Override
    public @Nullable Boolean read(LineArguments args) {
      ConfigToken word = args.require("MASTER or BACKUP");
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
    public List<String> validExamples() {
      return List.of("MASTER", "BACKUP");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("master", "FAULT");
    }

    @Override
    public List<String> choices() {
      return validExamples();
    }
  }
}
