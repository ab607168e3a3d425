package dev.sluice.config;

import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of parsing one untrusted {@code virtual_server} block that a client adds at runtime.
 * The sender may change services, but must not be able to read the host's files or run its programs
 * (docs/reference/commands.md#added-services).
 *
 * <p>The text may therefore contain only keywords that the keyword tables allow in untrusted text,
 * and no includes, variables, generators or conditional lines. Parsing is a pure function of the
 * text, so every director gets the same result, on any thread.
 */
public sealed interface ParsedServiceBlock {
  /**
   * The size limit of a block. It is stored as one JSON string, and the library of this version and
   * of the releases reads none that comes close to 32,768 characters.
   */
  int MAX_CHARACTERS = 32_750;

  /**
   * A valid block.
   *
   * @param ipvsRefusal why the kernel's IPVS cannot provide the service, or null if it can
   */
  record Accepted(VirtualServer service, @Nullable String ipvsRefusal)
      implements ParsedServiceBlock {}

  /**
   * The block is not valid.
   *
   * @param reason the line, the error and its fix; it quotes no secret
   */
  record Refused(String reason) implements ParsedServiceBlock {}

  /**
   * Parses a block. Never throws for what the text contains.
   *
   * @param name what messages call the text: "the added block"
   */
  static ParsedServiceBlock parse(String name, String text) {
    if (text.length() > MAX_CHARACTERS) {
      return new Refused(
          "%s is longer than %s characters; write this service into the configuration file"
              .formatted(name, MAX_CHARACTERS));
    }
    int line = 1;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\n') {
        line++;
      } else if (Character.isISOControl(c) && c != '\t' && !isLineEnd(text, i)) {
        return new Refused(
            "line %s of %s: it contains the control character U+%04X; remove it"
                .formatted(line, name, (int) c));
      }
    }
    return of(name, ConfigFile.ofUntrustedText(name, text).read(new EmptyEnvironment()));
  }

  /**
   * Returns whether the character is the CR of a CRLF. A final CR counts too, because a shell's
   * {@code $(cat FILE)} removes the last LF.
   */
  private static boolean isLineEnd(String text, int at) {
    return text.charAt(at) == '\r' && (at == text.length() - 1 || text.charAt(at + 1) == '\n');
  }

  /**
   * Parses a block with the whole language of the configuration file, as earlier releases did. Only
   * for text that such a release has accepted and stored where only root can write.
   */
  static ParsedServiceBlock parseTrusted(String name, String text, ConfigEnvironment environment) {
    return of(name, ConfigLoader.parse(name, text, environment));
  }

  private static ParsedServiceBlock of(String name, LoadResult read) {
    List<Diagnostic> errors = read.losses();
    if (!errors.isEmpty()) {
      return new Refused(sentence(name, errors.getFirst()));
    }
    List<VirtualServer> services = read.configuration().virtualServers();
    if (services.size() != 1 || !read.configuration().selectedServices().isEmpty()) {
      return new Refused(
          name
              + " has to be one block 'virtual_server ADDRESS PORT'; groups and firewall marks"
              + " belong in the configuration file");
    }
    return new Accepted(
        services.getFirst(),
        read.onIpvs().isEmpty() ? null : sentence(name, read.onIpvs().getFirst()));
  }

  private static String sentence(String name, Diagnostic error) {
    SourcePosition at = error.position();
    return (at == null ? "" : "line " + at.line() + " of ")
        + name
        + ": "
        + error.message()
        + (error.remedy().isEmpty() ? "" : "; " + error.remedy());
  }
}
