package dev.sluice.config.read.floating;

import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level block {@code floating_address ADDRESS} and validates the address in its
 * header. A floating address is one that a cloud provider moves between hosts through its API.
 * {@link FloatingAddressBuilder} reads the block's body.
 */
public final class FloatingAddressBlock {
  private FloatingAddressBlock() {}

  /** Adds the block to the table of top-level keywords. */
  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.block(
            "floating_address",
            "ADDRESS",
            FloatingAddressBuilder.TABLE,
            FloatingAddressBlock::open,
            (b, child, _) -> b.floating.add(child))
        .since("sluice")
        .meaning(
            "An address that a cloud or hosting provider moves by an API call. The master of a VRRP instance takes it.");
  }

  private static @Nullable FloatingAddressBuilder open(
      ConfigurationBuilder config, LineArguments args) {
    ConfigToken word = args.require("an address");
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
    return new FloatingAddressBuilder(address, word.at());
  }
}
