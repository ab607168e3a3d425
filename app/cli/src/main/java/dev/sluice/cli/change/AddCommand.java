package dev.sluice.cli.change;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.DecodedText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice add server ADDRESS --service VIP:PORT} and {@code sluice add service
 * FILE}, which add a real server or a virtual service to the running daemon. The addition is a
 * runtime override: the configuration file does not change.
 */
public final class AddCommand implements Subcommand {
  /** Far more than a block may have. The daemon names the exact limit. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  @Override
  public void declare(CommandSpec spec) {
    ServiceChangeCall.declare(
        spec,
        "'add server ADDRESS --service VIP:PORT' adds a real server to a service. The"
            + " new server gets the settings and health checks of the service's first server.",
        "'add service FILE' adds the virtual_server block in FILE. If FILE is -, the"
            + " block is read from standard input.");
    Declare.value(spec, "--weight", "N", "weight of the real server (default: 1)");
    Declare.value(spec, "--name", "NAME", "name of the real server (default: none)");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Add a server to a service",
            "sluice add server 192.0.2.23:80 --service 192.0.2.10:80 --name web3"),
        new Example("Add the service that a file describes", "sluice add service mail.conf"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    var call = new ServiceChangeCall("add", line);
    String weight = line.matchedOptionValue("--weight", (String) null);
    if (weight != null && !weight.matches("\\d{1,9}")) {
      throw CommandException.usage("add: --weight '" + weight + "': expected 0 or more");
    }
    boolean real = call.kind().equals("real");
    if (real && call.service() == null) {
      throw CommandException.usage("add: --service VIP:PORT is required for a real server");
    }
    if (!real && weight != null) {
      throw CommandException.usage(
          "add: --weight is for a real server; for a service, write the weights into its"
              + " virtual_server block");
    }
    String name = line.matchedOptionValue("--name", (String) null);
    if (!real && name != null) {
      throw CommandException.usage(
          "add: --name is for a real server; for a service, write 'name' into its"
              + " virtual_server block");
    }
    return call.send(
        context,
        new ServiceChange(
            ServiceChange.Operation.ADD,
            real ? call.service() : null,
            call.real(),
            weight == null ? null : Integer.valueOf(weight),
            null,
            null,
            real ? null : readServiceBlock(call.name()),
            name));
  }

  private static String readServiceBlock(String file) {
    try {
      byte[] bytes =
          file.equals("-")
              ? LimitedFile.read(System.in, MAX_FILE_BYTES)
              : LimitedFile.read(Path.of(file), MAX_FILE_BYTES);
      return DecodedText.of(bytes).text();
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
  }
}
