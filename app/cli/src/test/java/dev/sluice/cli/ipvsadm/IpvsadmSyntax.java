package dev.sluice.cli.ipvsadm;

import java.util.List;
import java.util.Optional;

/** Parses an ipvsadm command line without running it. */
public final class IpvsadmSyntax {
  private IpvsadmSyntax() {}

  /** What is wrong with the arguments; empty: nothing. */
  public static Optional<String> error(List<String> arguments) {
    try {
      IpvsadmParser.parse(arguments, new SystemNameLookup());
      return Optional.empty();
    } catch (IpvsadmUsageException e) {
      return Optional.of(e.text());
    }
  }
}
