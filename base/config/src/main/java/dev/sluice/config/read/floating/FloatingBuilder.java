package dev.sluice.config.read.floating;

import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Diagnostics;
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

/** A {@code floating_address} while it is read, its table, and what is wrong with it as a whole. */
public final class FloatingBuilder extends BlockValues {
  private static final Set<ProviderKind> WITH_TOKEN =
      EnumSet.of(ProviderKind.HETZNER, ProviderKind.HETZNER_ALIAS, ProviderKind.DIGITALOCEAN);
  private static final Set<ProviderKind> AWS =
      EnumSet.of(ProviderKind.AWS_PRIVATE, ProviderKind.AWS_ELASTIC, ProviderKind.AWS_ROUTE);
  private static final Set<ProviderKind> WITH_IPV6 =
      EnumSet.of(ProviderKind.HETZNER, ProviderKind.AWS_ROUTE, ProviderKind.COMMAND);

  /** Without one of these lines, a default could send the address, or the token, elsewhere. */
  private static final Set<String> DECISIVE =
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

  static final Block<FloatingBuilder> TABLE = Block.named("floating_address");

  private static final Setting<ProviderKind> PROVIDER =
      essential(
              "provider",
              Types.oneOf(
                  Stream.of(ProviderKind.values())
                      .collect(Collectors.toMap(ProviderKind::word, p -> p))))
          .meaning("The provider, and the kind of address.");

  public static final Setting<String> OWNER =
      essential("vrrp_instance", Types.text("NAME"))
          .standard("the instance that has the address, or the only one")
          .meaning("The instance whose master holds the address.");

  private static final Setting<Path> TOKEN_FILE =
      essential("token_file", FloatingValues.file("/etc/sluice/provider.token"))
          .secret(Secrecy.NOT_A_PATH)
          .meaning(
              "File with the API token; for AWS an optional credentials file. Read for each call.");

  private static final Setting<String> SERVER_ID =
      essential("server_id", FloatingValues.id("ID", "4711"))
          .standard("from the metadata service; for a command, the host name")
          .meaning("The provider's ID of this director: its server, droplet or network interface.");

  private static final Setting<String> PEER_ID =
      essential("peer_id", FloatingValues.id("ID", "4712"))
          .meaning(
              "The provider's ID of another director; may be repeated. sluice warns if any other machine holds the address.");

  private static final Setting<URI> ENDPOINT =
      essential("endpoint", FloatingValues.url())
          .standard("the provider's")
          .secret(Secrecy.URL_WITH_CREDENTIALS)
          .meaning("Base URL of the API.");

  private static final Setting<URI> PROXY =
      essential("proxy", FloatingValues.proxy())
          .standard("https_proxy of the environment")
          .secret(Secrecy.URL_WITH_CREDENTIALS)
          .meaning("HTTP proxy for calls to the API. The metadata service is asked directly.");

  private static final Setting<Path> PROXY_LOGIN_FILE =
      essential("proxy_login_file", FloatingValues.file("/etc/sluice/proxy.login"))
          .secret(Secrecy.NOT_A_PATH)
          .meaning("File with USER:PASSWORD for the proxy. Read for each call.");

  private static final Setting<URI> METADATA_ENDPOINT =
      essential("metadata_endpoint", FloatingValues.url())
          .standard("http://169.254.169.254")
          .meaning("Base URL of the metadata service.");

  private static final Setting<String> REGION =
      essential("region", FloatingValues.id("NAME", "eu-central-1"))
          .standard("from the metadata service")
          .meaning("The AWS region.");

  private static final Setting<String> ROUTE_TABLE =
      essential("route_table", FloatingValues.id("ID", "rtb-0123"))
          .meaning("For aws_route: a table that has a host route to the address; may be repeated.");

  private static final Setting<InetAddress> PRIVATE_ADDRESS =
      essential("private_address", Types.address())
          .standard("the interface's primary address")
          .meaning(
              "For aws_elastic: the private address of this director to which the Elastic IP is mapped.");

  public static final Setting<ScriptCommand> COMMAND =
      essential("command", Types.command())
          .meaning("For provider command: the script that reads and moves the address.");

  private static final Setting<Duration> INTERVAL =
      TABLE
          .value("interval", Types.seconds("1", "3600"))
          .byDefault(Duration.ofSeconds(30))
          .absentIsError()
          .since("sluice")
          .meaning("Seconds between two polls of the provider while nothing changes.");

  private static final Setting<Duration> SWITCHOVER_WAIT =
      TABLE
          .value("switchover_wait", Types.seconds("0", "240"))
          .byDefault(Duration.ofSeconds(30))
          .absentIsError()
          .since("sluice")
          .meaning(
              "Seconds that a switchover or a stop waits for the provider to confirm the move. A stop waits at most 45 seconds.");

  final InetAddress address;

  /** A line has a wrong value. Its default could send the address, or the token, elsewhere. */
  private boolean faulty;

  FloatingBuilder(InetAddress address, TextSpan at) {
    super(null, at);
    this.address = address;
  }

  /** A line whose wrong value spoils the block. */
  private static <T> Setting<T> essential(String keyword, ValueType<T> type) {
    ValueType<Optional<T>> judged = Types.orElse(Types.map(type, Optional::of), Optional.empty());
    return TABLE
        .<Optional<T>, T>value(
            keyword,
            judged,
            (b, value, _) -> {
              b.faulty |= value.isEmpty();
              return value.orElse(null);
            })
        .absentIsError()
        .since("sluice");
  }

  /** The blocks that can work; of the others it says why not. */
  public static List<FloatingAddress> build(
      List<FloatingBuilder> blocks,
      List<VrrpInstance> instances,
      Scripts scripts,
      Context context) {
    return blocks.stream()
        .flatMap(block -> Stream.ofNullable(block.build(instances, scripts, context)))
        .toList();
  }

  private @Nullable FloatingAddress build(
      List<VrrpInstance> instances, Scripts scripts, Context context) {
    Diagnostics diagnostics = context.diagnostics();
    Script script = has(COMMAND) ? scripts.provider(get(COMMAND)) : null;
    VrrpInstance owner = owner(instances);
    Fault fault =
        context.hasFailed(this, DECISIVE)
            ? new Fault("has a misspelt line", "correct that line")
            : fault(script);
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

  private @Nullable VrrpInstance owner(List<VrrpInstance> all) {
    return all.stream()
        .filter(one -> has(OWNER) ? one.name().equals(get(OWNER)) : all.size() == 1 || holds(one))
        .findFirst()
        .orElse(null);
  }

  private boolean holds(VrrpInstance one) {
    return Stream.concat(one.held().addresses().stream(), one.held().excludedAddresses().stream())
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

  private @Nullable Fault fault(@Nullable Script script) {
    if (faulty) {
      return new Fault("has a line with a wrong value", "correct that line");
    }
    ProviderKind provider = find(PROVIDER);
    if (provider == null) {
      return new Fault("has no provider", "add a line such as: provider hetzner");
    }
    String kind = "provider " + provider.word();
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
    String foreign = foreignLine(provider);
    return foreign == null
        ? null
        : new Fault(
            "has a line " + foreign + ", which " + kind + " does not use",
            "remove the line, or correct the provider");
  }

  private @Nullable String foreignLine(ProviderKind of) {
    Map<String, Boolean> misplaced = new LinkedHashMap<>();
    misplaced.put("command", has(COMMAND) && of != ProviderKind.COMMAND);
    misplaced.put("route_table", has(ROUTE_TABLE) && of != ProviderKind.AWS_ROUTE);
    misplaced.put("private_address", has(PRIVATE_ADDRESS) && of != ProviderKind.AWS_ELASTIC);
    misplaced.put("region", has(REGION) && !AWS.contains(of));
    misplaced.put("token_file", has(TOKEN_FILE) && of == ProviderKind.COMMAND);
    misplaced.put("endpoint", has(ENDPOINT) && of == ProviderKind.COMMAND);
    misplaced.put("proxy", has(PROXY) && of == ProviderKind.COMMAND);
    misplaced.put("metadata_endpoint", has(METADATA_ENDPOINT) && of == ProviderKind.COMMAND);
    return misplaced.keySet().stream()
        .filter(line -> misplaced.getOrDefault(line, false))
        .findFirst()
        .orElse(null);
  }

  private void lint(VrrpInstance owner, Diagnostics diagnostics) {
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
