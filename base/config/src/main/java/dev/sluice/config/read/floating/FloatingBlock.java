package dev.sluice.config.read.floating;

import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** The header of {@code floating_address}. */
public final class FloatingBlock {
  private FloatingBlock() {}

  /** Adds the block to those of the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "floating_address",
            "ADDRESS",
            FloatingBuilder.TABLE,
            FloatingBlock::open,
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
}
