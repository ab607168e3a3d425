package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.process.HostToolRunner;
import dev.sluice.linux.process.HostToolRunner.Result;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Installs, shows and removes {@link TcpResetDropRule}s by running nft, for {@code sluice
 * realserver add --drop-refusals}. Such a rule drops the TCP resets with which a real server
 * refuses new connections, so that the director can send the client to another server. The rules
 * apply to the network namespace of the calling thread.
 */
final class TcpResetFilter {
  private final Optional<Path> nft;
  private final Consumer<String> report;

  /**
   * Creates a filter without running nft.
   *
   * @param nft the path of the nft program, or empty if it is not installed
   * @param report receives a message about each rule
   */
  TcpResetFilter(Optional<Path> nft, Consumer<String> report) {
    this.nft = nft;
    this.report = report;
  }

  /**
   * Finds nft in the system directories. PATH is not searched, because the program runs as root.
   */
  static Optional<Path> installedNft() {
    return Stream.of("/usr/sbin", "/sbin", "/usr/bin", "/usr/local/sbin")
        .map(folder -> Path.of(folder, "nft"))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Replaces the VIP's rule, or removes it if {@code rule} has no ports. */
  void apply(TcpResetDropRule rule) {
    TcpResetDropRule before = installed(rule.vip());
    if (rule.ports().isEmpty() && before.ports().isEmpty()) {
      return;
    }
    Result result = run(rule.commands());
    if (!result.ok()) {
      throw CommandException.failed(
          "realserver %s: the rule for %s was not changed: %s"
              .formatted(TcpResetDropRule.OPTION, Addresses.text(rule.vip()), result.output()));
    }
    if (rule.ports().isEmpty()) {
      report(before, "sent again");
    } else {
      report(rule, rule.equals(before) ? "already dropped" : "dropped");
    }
  }

  /** Reports the VIP's rule, if it has one. */
  void show(InetAddress vip) {
    TcpResetDropRule rule = installed(vip);
    if (!rule.ports().isEmpty()) {
      report(rule, "still dropped");
    }
  }

  private TcpResetDropRule installed(InetAddress vip) {
    Result listing = run("list table inet " + TcpResetDropRule.table(vip));
    return new TcpResetDropRule(
        vip, listing.ok() ? TcpResetDropRule.listedPorts(listing.output()) : List.of());
  }

  private void report(TcpResetDropRule rule, String state) {
    report.accept(
        "refusals from %s port %s: %s"
            .formatted(Addresses.text(rule.vip()), rule.portList(", "), state));
  }

  private Result run(String commands) {
    if (nft.isEmpty()) {
      return new Result(
          false, "nft is not installed; install the package nftables, and repeat this command");
    }
    try {
      Result result =
          HostToolRunner.run(
              Duration.ofMinutes(1), List.of(nft.get().toString(), "--numeric", commands));
      return result.ok()
          ? result
          : new Result(
              false,
              "nft says '%s'; the kernel needs the module nf_tables"
                  .formatted(result.output().lines().findFirst().orElse("")));
    } catch (IOException e) {
      return new Result(false, e.getMessage() + "; reinstall the package nftables");
    }
  }
}
