package dev.sluice.config.read.vrrp;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the optional arguments of {@code use_vmac} and {@code use_ipvlan}, such as the name and
 * the MAC address of the device that is created for a VRRP instance.
 */
final class VmacAndIpvlanOptionsType implements ValueType<VmacAndIpvlanOptionsType.Value> {
  /**
   * The parsed options. A component is null if the line omits that option.
   *
   * @param name the name of the device
   * @param mac the MAC address of a macvlan
   * @param group the interface group, with a name from iproute2's {@code group} file replaced by
   *     its number
   * @param address the IP address of an ipvlan
   * @param mode the mode of an ipvlan
   * @param notifies whether the line has {@code netlink_notify_msg}
   */
  record Value(
      @Nullable String name,
      @Nullable String mac,
      @Nullable String group,
      @Nullable String address,
      @Nullable String mode,
      boolean notifies) {}

  private static final List<String> MODES = List.of("bridge", "private", "vepa");

  /**
   * Matches a MAC address of six bytes, or of five. With five, the virtual router ID becomes the
   * last byte.
   */
  private static final String MAC = "([0-9a-fA-F]{1,2}:){4}[0-9a-fA-F]{1,2}(:([0-9a-fA-F]{1,2})?)?";

  private final boolean ipvlan;

  VmacAndIpvlanOptionsType(boolean ipvlan) {
    this.ipvlan = ipvlan;
  }

  @Override
  public String syntax() {
    return ipvlan
        ? "[[name] IF] [ADDRESS] [bridge|private|vepa] [group G]"
        : "[[name] IF] [MAC] [netlink_notify_msg] [group G]";
  }

  @Override
  public boolean required() {
    return false;
  }

  @Override
  public @Nullable Value read(LineArguments args) {
    String name = null;
    String mac = null;
    String group = null;
    String address = null;
    String mode = null;
    boolean notifies = false;
    ConfigToken word;
    while ((word = args.poll()) != null) {
      String text = word.text();
      if (text.equals("name")) {
        ConfigToken named = args.poll();
        name = named == null ? null : named.text();
      } else if (text.equals("group")) {
        ConfigToken named = args.poll();
        group = named == null ? null : args.context().routeNumberOrName("group", named.text());
      } else if (!ipvlan && text.equals("netlink_notify_msg")) {
        notifies = true;
      } else if (!ipvlan && text.matches(MAC)) {
        mac = text.endsWith(":") ? text.substring(0, text.length() - 1) : text;
      } else if (ipvlan && MODES.contains(text)) {
        mode = text;
      } else if (ipvlan && AddressLiterals.parse(text.replaceFirst("/\\d+$", "")) != null) {
        address = text;
      } else if (name == null && text.length() <= 15 && !text.matches(".*[:/].*")) {
        name = text;
      } else {
        args.invalid(
            word,
            text.length() > 15 ? "too-long" : "unknown-option",
            "'" + text + "' is not a name of an interface",
            "an interface name has 15 characters at most, and no ':' or '/': " + syntax());
      }
    }
    return new Value(name, mac, group, address, mode, notifies);
  }

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of("", "vrrp.1", ipvlan ? "vrrp.1 10.0.0.1/24 bridge" : "vrrp.1 02:00:5e:00:01:");
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of("a_name_that_is_too_long");
  }
}
