package dev.sluice.config.read.floating;

import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of a {@code floating_address} block, collects their values, and builds the
 * {@link FloatingAddress} model. A floating address is one that a cloud provider moves between
 * hosts through its API.
 *
 * <p>A block with an invalid or misspelled essential line is dropped as a whole, because a default
 * could send the address or the API token to the wrong place.
 */
public final class FloatingAddressBuilder extends BlockValues {
  private static final Set<ProviderKind> WITH_TOKEN =
      EnumSet.of(ProviderKind.HETZNER, ProviderKind.HETZNER_ALIAS, ProviderKind.DIGITALOCEAN);
  private static final Set<ProviderKind> AWS =
      EnumSet.of(ProviderKind.AWS_PRIVATE, ProviderKind.AWS_ELASTIC, ProviderKind.AWS_ROUTE);
  private static final Set<ProviderKind> WITH_IPV6 =
      EnumSet.of(ProviderKind.HETZNER, ProviderKind.AWS_ROUTE, ProviderKind.COMMAND);

  /**
   * The keywords whose misspelling drops the block. If such a line were ignored, its default could
   * send the address or the API token to the wrong place.
   */
  private static final Set<String> CRITICAL_KEYWORDS =
      Set.of(
          "vrrp_instance",
          "token_file",
          "server_id",
          "endpoint",
          "proxy",
          "proxy_login_file",
          "metadata_endpoint",
          "region",
          "route_table",
          "private_address");

  static final KeywordTable<FloatingAddressBuilder> TABLE = KeywordTable.named("floating_address");

  private static final Setting<ProviderKind> PROVIDER =
      declareCritical(
              "provider",
              ValueTypes.oneOf(
                  Stream.of(ProviderKind.values())
                      .collect(Collectors.toMap(ProviderKind::keyword, p -> p))))
          .meaning("The provider, and the kind of address.");

  public static final Setting<String> OWNER =
      declareCritical("vrrp_instance", ValueTypes.text("NAME"))
          .defaultText("the instance that has the address, or the only one")
          .meaning("The instance whose master holds the address.");

  private static final Setting<Path> TOKEN_FILE =
      declareCritical("token_file", FloatingAddressValueTypes.file("/etc/sluice/provider.token"))
          .secret(Secrecy.NOT_A_PATH)
          .meaning(
              "File with the API token; for AWS an optional credentials file. Read for each call.");

  private static final Setting<String> SERVER_ID =
      declareCritical("server_id", FloatingAddressValueTypes.id("ID", "4711"))
          .defaultText("from the metadata service; for a command, the host name")
          .meaning("The provider's ID of this director: its server, droplet or network interface.");

  private static final Setting<String> PEER_ID =
      declareCritical("peer_id", FloatingAddressValueTypes.id("ID", "4712"))
          .meaning(
              "The provider's ID of another director; may be repeated. sluice warns if any other machine holds the address.");

  private static final Setting<URI> ENDPOINT =
      declareCritical("endpoint", FloatingAddressValueTypes.url())
          .defaultText("the provider's")
          .secret(Secrecy.URL_WITH_CREDENTIALS)
          .meaning("Base URL of the API.");

  private static final Setting<URI> PROXY =
      declareCritical("proxy", FloatingAddressValueTypes.proxy())
          .defaultText("https_proxy of the environment")
          .secret(Secrecy.URL_WITH_CREDENTIALS)
          .meaning("HTTP proxy for calls to the API. The metadata service is asked directly.");

  private static final Setting<Path> PROXY_LOGIN_FILE =
      declareCritical("proxy_login_file", FloatingAddressValueTypes.file("/etc/sluice/proxy.login"))
          .secret(Secrecy.NOT_A_PATH)
          .meaning("File with USER:PASSWORD for the proxy. Read for each call.");

  private static final Setting<URI> METADATA_ENDPOINT =
      declareCritical("metadata_endpoint", FloatingAddressValueTypes.url())
          .defaultText("http://169.254.169.254")
          .secret(Secrecy.URL_WITH_CREDENTIALS)
          .meaning("Base URL of the metadata service.");

  private static final Setting<String> REGION =
      declareCritical("region", FloatingAddressValueTypes.id("NAME", "eu-central-1"))
          .defaultText("from the metadata service")
          .meaning("The AWS region.");

  private static final Setting<String> ROUTE_TABLE =
      declareCritical("route_table", FloatingAddressValueTypes.id("ID", "rtb-0123"))
          .meaning("For aws_route: a table that has a host route to the address; may be repeated.");

  private static final Setting<InetAddress> PRIVATE_ADDRESS =
      declareCritical("private_address", ValueTypes.address())
          .defaultText("the interface's primary address")
          .meaning(
              "For aws_elastic: the private address of this director to which the Elastic IP is mapped.");

  public static final Setting<ScriptCommand> COMMAND =
      declareCritical("command", ValueTypes.command())
          .meaning("For provider command: the script that reads and moves the address.");

  private static final Setting<Duration> INTERVAL =
      TABLE
          .value("interval", ValueTypes.seconds("1", "3600"))
          .byDefault(Duration.ofSeconds(30))
          .absentIsError()
          .since("sluice")
          .meaning("Seconds between two polls of the provider while nothing changes.");

  private static final Setting<Duration> SWITCHOVER_WAIT =
      TABLE
          .value("switchover_wait", ValueTypes.seconds("0", "240"))
          .byDefault(Duration.ofSeconds(30))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Seconds that a switchover or a stop waits for the provider to confirm the move. A stop waits at most 45 seconds.");

  final InetAddress address;

  /**
   * Whether a critical keyword has an invalid value. The block is then dropped, because the default
   * could send the address or the API token to the wrong place.
   */
  private boolean hasInvalidValue;

  FloatingAddressBuilder(InetAddress address, TextSpan at) {
    super(null, at);
    this.address = address;
  }

  /** Declares a keyword whose invalid value causes the whole block to be dropped. */
  private static <T> Setting<T> declareCritical(String keyword, ValueType<T> type) {
    ValueType<Optional<T>> optionalType =
        ValueTypes.orElse(ValueTypes.map(type, Optional::of), Optional.empty());
    return TABLE
        .<Optional<T>, T>value(
            keyword,
            optionalType,
            (b, value, _) -> {
              b.hasInvalidValue |= value.isEmpty();
              return value.orElse(null);
            })
        .absentIsError()
        .since("sluice");
  }

  /** Builds the valid blocks, and reports an error for each of the others. */
  public static List<FloatingAddress> build(
      List<FloatingAddressBuilder> blocks,
      List<VrrpInstance> instances,
      ScriptValidator scripts,
      ParseContext context) {
    return blocks.stream()
        .flatMap(block -> Stream.ofNullable(block.build(instances, scripts, context)))
        .toList();
  }

  private @Nullable FloatingAddress build(
      List<VrrpInstance> instances, ScriptValidator scripts, ParseContext context) {
    DiagnosticCollector diagnostics = context.diagnostics();
    Script script = has(COMMAND) ? scripts.validateProviderScript(get(COMMAND)) : null;
    VrrpInstance owner = findOwner(instances);
    Fault fault =
        context.hasFailed(this, CRITICAL_KEYWORDS)
            ? new Fault("has a misspelt line", "correct that line")
            : findFault(script);
    if (fault == null && owner == null) {
      fault =
          !has(OWNER)
              ? new Fault("belongs to no vrrp_instance", "add a line vrrp_instance NAME")
              : new Fault(
                  "names the vrrp_instance " + get(OWNER) + ", which does not exist",
                  "correct the name");
    }
    if (fault != null) {
      diagnostics.error(
          at,
          "floating-address",
          name() + " " + fault.what,
          "the block is skipped, so nothing moves the address",
          fault.remedy);
      return null;
    }
    lint(Objects.requireNonNull(owner), diagnostics);
    return new FloatingAddress(
        address,
        owner.name(),
        device(owner),
        get(PROVIDER),
        find(SERVER_ID),
        all(PEER_ID),
        get(INTERVAL),
        get(SWITCHOVER_WAIT),
        new FloatingAddress.Access(
            find(TOKEN_FILE),
            find(ENDPOINT),
            has(PROXY) ? new FloatingAddress.Proxy(get(PROXY), find(PROXY_LOGIN_FILE)) : null,
            find(METADATA_ENDPOINT),
            find(REGION),
            all(ROUTE_TABLE),
            find(PRIVATE_ADDRESS),
            script));
  }

  private String name() {
    return "floating_address " + Addresses.text(address);
  }

  /**
   * Returns the instance that the block names, or else the only instance or the one that has the
   * address. Returns null if there is none.
   */
  private @Nullable VrrpInstance findOwner(List<VrrpInstance> all) {
    return all.stream()
        .filter(instance ->
            has(OWNER)
                ? instance.name().equals(get(OWNER))
                : all.size() == 1 || hasAddress(instance))
        .findFirst()
        .orElse(null);
  }

  private boolean hasAddress(VrrpInstance instance) {
    return Stream.concat(
            instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
        .anyMatch(held -> held.address().equals(address));
  }

  private @Nullable String device(VrrpInstance owner) {
    return Stream.concat(
            owner.held().addresses().stream(), owner.held().excludedAddresses().stream())
        .filter(held -> held.address().equals(address))
        .findFirst()
        .map(held -> held.device() == null ? owner.interfaceName() : held.device())
        .orElse(null);
  }

  private record Fault(String what, String remedy) {}

  private @Nullable Fault findFault(@Nullable Script script) {
    if (hasInvalidValue) {
      return new Fault("has a line with a wrong value", "correct that line");
    }
    ProviderKind provider = find(PROVIDER);
    if (provider == null) {
      return new Fault("has no provider", "add a line such as: provider hetzner");
    }
    String kind = "provider " + provider.keyword();
    if (WITH_TOKEN.contains(provider) && !has(TOKEN_FILE)) {
      return new Fault("has no token for " + kind, "add a line token_file FILE");
    }
    if (has(PROXY_LOGIN_FILE) && !has(PROXY)) {
      return new Fault("has a proxy_login_file, but no proxy", "add a line proxy http://HOST:PORT");
    }
    if (provider == ProviderKind.AWS_ROUTE && !has(ROUTE_TABLE)) {
      return new Fault("has no route table", "add a line route_table ID for each");
    }
    if (provider == ProviderKind.COMMAND && script == null) {
      return new Fault("has no command that can run", "add a line command PROGRAM, or correct it");
    }
    if (address instanceof Inet6Address && !WITH_IPV6.contains(provider)) {
      return new Fault(
          "is an IPv6 address, which " + kind + " cannot move", "use provider command");
    }
    if (WITH_TOKEN.contains(provider)
        && !Stream.concat(Stream.ofNullable(find(SERVER_ID)), all(PEER_ID).stream())
            .allMatch(id -> id.matches("[1-9][0-9]{0,17}"))) {
      return new Fault("has an ID that is not a number", "write the server's ID, not its name");
    }
    String foreign = findInapplicableKeyword(provider);
    return foreign == null
        ? null
        : new Fault(
            "has a line " + foreign + ", which " + kind + " does not use",
            "remove the line, or correct the provider");
  }

  /**
   * Returns the first keyword in the block that the provider does not use, or null if there is
   * none.
   */
  private @Nullable String findInapplicableKeyword(ProviderKind provider) {
    Map<String, Boolean> misplaced = new LinkedHashMap<>();
    misplaced.put("command", has(COMMAND) && provider != ProviderKind.COMMAND);
    misplaced.put("route_table", has(ROUTE_TABLE) && provider != ProviderKind.AWS_ROUTE);
    misplaced.put("private_address", has(PRIVATE_ADDRESS) && provider != ProviderKind.AWS_ELASTIC);
    misplaced.put("region", has(REGION) && !AWS.contains(provider));
    misplaced.put("token_file", has(TOKEN_FILE) && provider == ProviderKind.COMMAND);
    misplaced.put("endpoint", has(ENDPOINT) && provider == ProviderKind.COMMAND);
    misplaced.put("proxy", has(PROXY) && provider == ProviderKind.COMMAND);
    misplaced.put("metadata_endpoint", has(METADATA_ENDPOINT) && provider == ProviderKind.COMMAND);
    return misplaced.keySet().stream()
        .filter(line -> misplaced.getOrDefault(line, false))
        .findFirst()
        .orElse(null);
  }

  private void lint(VrrpInstance owner, DiagnosticCollector diagnostics) {
    if (has(ENDPOINT) && get(ENDPOINT).getScheme().equals("http")) {
      diagnostics.lint(
          at,
          "floating-without-tls",
          name() + " has an endpoint without TLS",
          "credentials cross the network unencrypted",
          "use https");
    }
    if (!owner.unicast() && get(PROVIDER) != ProviderKind.COMMAND) {
      diagnostics.lint(
          at,
          "floating-multicast",
          name() + " belongs to " + owner.name() + ", which uses multicast",
          "clouds do not carry multicast, so every director becomes MASTER",
          "add unicast_peer { ADDRESS } to the instance");
    }
  }
}
