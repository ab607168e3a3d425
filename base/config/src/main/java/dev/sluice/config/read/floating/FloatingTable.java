package dev.sluice.config.read.floating;

import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Action;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keywords of {@code floating_address}. */
public final class FloatingTable {
  private static final Block<FloatingBuilder> TABLE = Block.named("floating_address");

  private FloatingTable() {}

  /** Adds the block to those of the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "floating_address",
            "ADDRESS",
            TABLE,
            FloatingTable::open,
            (b, child, _) -> b.floating.add(child))
        .since("sluice")
        .meaning(
            "An address that a cloud or hosting provider moves by an API call. The master of a VRRP instance takes it.");
  }

  private static @Nullable FloatingBuilder open(ConfigurationBuilder config, Args args) {
    Word word = args.require("an address");
    if (word == null) {
      return null;
    }
    InetAddress address = AddressLiterals.parse(word.text());
    if (address == null || address.isAnyLocalAddress() || address.isMulticastAddress()) {
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + word.text() + "' is not a single IP address",
              "the block is skipped",
              "floating_address 203.0.113.10, without a prefix length");
      return null;
    }
    if (config.floating.stream().anyMatch(other -> other.address.equals(address))) {
      args.diagnostics()
          .error(
              word.at(),
              "floating-twice",
              "there is a floating_address " + word.text() + " already",
              "this block is skipped",
              "remove one of them");
      return null;
    }
    return new FloatingBuilder(address, word.at());
  }

  /** A line whose wrong value spoils the block. */
  private static <T> Action<FloatingBuilder> essential(
      String keyword, ValueType<T> type, BiConsumer<FloatingBuilder, T> setter) {
    ValueType<Optional<T>> judged = Types.orElse(Types.map(type, Optional::of), Optional.empty());
    return TABLE
        .row(
            keyword,
            judged,
            (b, value) -> value.ifPresentOrElse(v -> setter.accept(b, v), () -> b.faulty = true))
        .absentIsError()
        .since("sluice");
  }

  static {
    essential(
            "provider",
            Types.oneOf(
                Stream.of(ProviderKind.values())
                    .collect(Collectors.toMap(ProviderKind::word, p -> p))),
            (b, v) -> b.provider = v)
        .meaning("The provider, and the kind of address.");
    essential("vrrp_instance", Types.text("NAME"), (b, v) -> b.instance = v)
        .standard("the instance that has the address, or the only one")
        .meaning("The instance whose master holds the address.");
    essential("token_file", FloatingValues.file(), (b, v) -> b.tokenFile = v)
        .secret(Secrecy.NOT_A_PATH)
        .meaning(
            "File with the API token; for AWS an optional credentials file. Read for each call.");
    essential("server_id", FloatingValues.id("ID", "4711"), (b, v) -> b.serverId = v)
        .standard("from the metadata service; for a command, the host name")
        .meaning("This director at the provider: its server, droplet or network interface.");
    essential("peer_id", FloatingValues.id("ID", "4712"), (b, v) -> b.peerIds.add(v))
        .meaning(
            "Another director at the provider; may be repeated. Any other holder is reported.");
    essential("endpoint", FloatingValues.url(), (b, v) -> b.endpoint = v)
        .secret(Secrecy.URL_WITH_CREDENTIALS)
        .standard("the provider's")
        .meaning("Base URL of the API.");
    essential("metadata_endpoint", FloatingValues.url(), (b, v) -> b.metadata = v)
        .standard("http://169.254.169.254")
        .meaning("Base URL of the metadata service.");
    essential("region", FloatingValues.id("NAME", "eu-central-1"), (b, v) -> b.region = v)
        .standard("from the metadata service")
        .meaning("The AWS region.");
    essential("route_table", FloatingValues.id("ID", "rtb-0123"), (b, v) -> b.routeTables.add(v))
        .meaning("For aws_route: a table that has a host route to the address; may be repeated.");
    essential("private_address", Types.address(), (b, v) -> b.privateAddress = v)
        .standard("the interface's primary address")
        .meaning("For aws_elastic: where the Elastic IP leads on this director.");
    essential("command", Types.command(), (b, v) -> b.command = v)
        .meaning("For provider command: the script that reads and moves the address.");
    TABLE
        .row("interval", Types.seconds("1", "3600"), (b, v) -> b.interval = v)
        .absentIsError()
        .since("sluice")
        .standard("30")
        .meaning("Seconds between two questions to the provider while nothing changes.");
    TABLE
        .row("switchover_wait", Types.seconds("0", "240"), (b, v) -> b.switchoverWait = v)
        .absentIsError()
        .since("sluice")
        .standard("30")
        .meaning(
            "Seconds that a switchover or a stop waits for the provider to confirm the move. A stop waits 45 at most.");
  }
}
