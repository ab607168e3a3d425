package dev.sluice.cli.security;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.TokenStore;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.status.StatusJsonSelector;
import dev.sluice.cli.text.TextTable;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice token create|list|revoke}, which manages the bearer tokens of the HTTP
 * API. It works directly on the token store in the daemon's state directory, and sends no request
 * to the daemon.
 */
public final class TokenCommand implements Subcommand {
  private static final List<String> ACTIONS = List.of("create", "list", "revoke");

  /** The action names of the first releases, which are still accepted. */
  private static final Map<String, String> ALIASES = Map.of("make", "create", "withdraw", "revoke");

  private static final String ADMIN = "--admin";

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Manages the tokens of the HTTP API, which clients send as 'Authorization:"
                + " Bearer TOKEN'. A token is valid from its creation until it is revoked; no"
                + " reload is needed.",
            "'create' prints the token once; the daemon stores only its hash.");
    Declare.argument(
        spec, String.join("|", ACTIONS), "1", "create a token, list all, or revoke one", ACTIONS);
    Declare.argument(spec, "NAME", "0..1", "the token's name, such as grafana");
    Declare.flag(spec, ADMIN, "with create: also allow changes (default: read-only)");
    OutputFormat.declare(spec);
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Create a read-only token", "sluice token create grafana"),
        new Example("Revoke the token", "sluice token revoke grafana"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String typed = line.matchedPositionalValue(0, "");
    String action = ALIASES.getOrDefault(typed, typed);
    if (!ACTIONS.contains(action)) {
      throw CommandException.usage(
          "token: expected 'create', 'list' or 'revoke', not '" + action + "'");
    }
    String name = line.matchedPositionalValue(1, "");
    if (action.equals("list") != name.isEmpty()) {
      throw CommandException.usage(
          "token "
              + typed
              + (name.isEmpty() ? " needs a name, such as grafana" : " takes no name"));
    }
    if (!name.isEmpty() && !TokenStore.isName(name)) {
      throw CommandException.usage(
          "token: '" + name + "' is not a name: at most 32 letters, digits, '-' and '_'");
    }
    OutputFormat output = OutputFormat.of(line);
    var tokens = new TokenStore(context.runtime());
    try (var _ = RuntimeDirCheck.actAsDaemon(context.runtime())) {
      switch (action) {
        case "create" -> create(tokens, name, line.hasMatchedOption(ADMIN), context);
        case "list" -> list(tokens, output, context);
        default -> revoke(tokens, name, context);
      }
    } catch (FileAlreadyExistsException e) {
      throw CommandException.failed(
          "token: "
              + name
              + " already exists: choose another name, or run 'sluice token revoke "
              + name
              + "' first");
    } catch (IOException e) {
      throw CommandException.failed(
          "token: cannot use "
              + context.runtime().state()
              + ": "
              + FileError.reason(e)
              + (e instanceof AccessDeniedException ? "; run as root, as the daemon does" : ""));
    }
    return ExitCode.OK;
  }

  private static void create(TokenStore tokens, String name, boolean admin, Context context)
      throws IOException {
    Token.Role role = admin ? Token.Role.ADMIN : Token.Role.READ_ONLY;
    // The token is the only text on standard output, so that scripts can capture it.
    context.terminal().out().println(tokens.create(name, role, Instant.now()));
    context
        .terminal()
        .err()
        .println(
            "save it now: it is not shown again. 'sluice token revoke " + name + "' revokes it");
  }

  private static void list(TokenStore tokens, OutputFormat output, Context context)
      throws IOException {
    if (output == OutputFormat.JSON) {
      List<Map<String, Object>> all = new ArrayList<>();
      for (Token token : tokens.list()) {
        // The token's digest is deliberately omitted.
        Map<String, Object> one = new LinkedHashMap<>();
        one.put("name", token.name());
        one.put("role", token.role().name().toLowerCase(Locale.ROOT));
        one.put("made", token.made());
        all.add(one);
      }
      context.terminal().out().println(StatusJsonSelector.text(all));
      return;
    }
    var table = new TextTable("");
    for (Token token : tokens.list()) {
      table.row(
          token.name(), token.role() == Token.Role.ADMIN ? "admin" : "read-only", token.made());
    }
    context.terminal().out().print(table.isEmpty() ? "" : table.text());
  }

  private static void revoke(TokenStore tokens, String name, Context context) throws IOException {
    if (!tokens.revoke(name)) {
      throw CommandException.failed(
          "token: there is no token named " + name + ": see 'sluice token list'");
    }
    context.terminal().out().println(name + " is withdrawn");
  }
}
