package dev.sluice.cli.verbs;

import dev.sluice.cli.ipvsadm.IpvsadmCommand;
import dev.sluice.config.KeywordDocs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The files that a package installs next to the program, made from the models that parse: manual
 * pages, completion for shells, the keywords for editors.
 */
final class ManualPages {
  private static final String SECTION = "8";
  private static final String CONFIGURATION = "sluice.conf";

  private final Map<String, String> environment;

  ManualPages(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Writes everything below a folder, where {@code /usr/share} has it. */
  void write(Path share) throws IOException {
    Map<String, String> files = new TreeMap<>();
    files.put("man/man8/sluice.8", overview());
    for (String name : Verbs.names()) {
      files.put("man/man8/sluice-" + name + ".8", verb(name));
    }
    files.put("man/man5/sluice.conf.5", configuration());
    files.put("bash-completion/completions/sluice", Completion.bash());
    files.put("zsh/vendor-completions/_sluice", Completion.zsh());
    files.put("sluice/keywords.json", KeywordDocs.completionJson() + "\n");
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = share.resolve(file.getKey());
      Files.createDirectories(path.getParent());
      Files.writeString(path, file.getValue());
    }
  }

  private Roff page(String name, String section, String summary) {
    return new Roff(name, section, summary, environment);
  }

  /** {@code sluice(8)}. */
  String overview() {
    Roff page = page("sluice", SECTION, "highly available load balancer");
    page.heading("SYNOPSIS").text("sluice VERB [OPTIONS]");
    page.heading("DESCRIPTION")
        .text("One daemon does the work of keepalived and IPVS: it shares addresses with another")
        .text("machine by VRRP, checks servers, and forwards packets to them in eBPF.")
        .paragraph(
            "The systemd service sluice reads /etc/sluice/sluice.conf, which has the"
                + " syntax of")
        .text(
            "keepalived.conf. After a change 'sluice check /etc/sluice/sluice.conf'"
                + " reports what is")
        .text("wrong, 'systemctl reload sluice' activates it, 'sluice status' shows what")
        .text("runs. 'systemctl stop sluice' hands the addresses over to the other machine first.");
    for (Verbs.Group group : Verbs.GROUPS) {
      page.heading(group.title());
      for (Verbs.Entry entry : group.entries()) {
        page.term((entry.name() + " " + entry.arguments()).strip(), entry.summary());
      }
    }
    page.heading("EXIT STATUS")
        .term("0", "done")
        .term("1", "failed")
        .term("2", "bad usage")
        .term("3", "the question was understood, and the answer is no");
    page.heading("ENVIRONMENT")
        .term(
            "SLUICE_RUNTIME_DIR",
            "runtime directory of the daemon, as --runtime-dir (default: /run/sluice)");
    page.heading("FILES")
        .term("/etc/sluice/sluice.conf", "the service's configuration")
        .term("/run/sluice", "control sockets and pid file")
        .term("/var/lib/sluice", "runtime overrides, API tokens, events, rollback state");
    return page.heading("SEE ALSO")
        .text(
            CONFIGURATION
                + "(5), "
                + Verbs.names().stream()
                    .map(n -> "sluice-" + n + "(" + SECTION + ")")
                    .collect(Collectors.joining(", ")))
        .page();
  }

  /** {@code sluice-VERB(8)}. */
  String verb(String name) {
    CommandSpec spec = VerbLine.spec(name);
    Verbs.Entry entry = Verbs.entry(name).orElseThrow();
    Roff page = page("sluice-" + name, SECTION, entry.summary());
    page.heading("SYNOPSIS").text(("sluice " + name + " " + entry.arguments()).strip());
    page.heading("DESCRIPTION").text(String.join("\n", spec.usageMessage().description()));
    if (name.equals("ipvsadm")) {
      page.verbatim(IpvsadmCommand.help());
    }
    page.heading("OPTIONS");
    spec.positionalParameters().stream()
        .filter(p -> !p.hidden())
        .forEach(p -> page.term(p.paramLabel(), meaning(p)));
    for (OptionSpec option : spec.options()) {
      if (!option.hidden()) {
        page.term(words(option), meaning(option));
      }
    }
    List<String> footer =
        Arrays.stream(spec.usageMessage().footer()).filter(line -> !line.isEmpty()).toList();
    if (!footer.isEmpty()) {
      page.heading("NOTES").verbatim(String.join("\n", footer));
    }
    return page.heading("SEE ALSO").text("sluice(8), " + CONFIGURATION + "(5)").page();
  }

  private static String words(OptionSpec option) {
    return String.join(", ", option.names())
        + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
  }

  private static String meaning(ArgSpec argument) {
    return String.join(" ", argument.description());
  }

  /** {@code sluice.conf(5)}: every keyword, block by block. */
  String configuration() {
    Roff page = page(CONFIGURATION, "5", "configuration of sluice, in the language of keepalived");
    page.heading("DESCRIPTION")
        .text("Every keyword, by block. 'sluice check FILE' reports what is")
        .text("wrong with a file, 'sluice check --explain KEYWORD' prints an entry of this page.");
    Map<String, List<KeywordDocs.Entry>> blocks =
        KeywordDocs.all().stream()
            .collect(
                Collectors.groupingBy(
                    KeywordDocs.Entry::place, LinkedHashMap::new, Collectors.toList()));
    blocks.forEach((place, entries) -> {
      page.heading(place);
      for (KeywordDocs.Entry entry : entries) {
        page.term((entry.keyword() + " " + entry.syntax()).strip(), meaning(entry));
      }
    });
    return page.heading("SEE ALSO").text("sluice(8), sluice-check(8)").page();
  }

  private static String meaning(KeywordDocs.Entry entry) {
    var text = new StringBuilder(entry.meaning());
    if (!entry.standard().isEmpty()) {
      text.append(" Default: ").append(entry.standard()).append('.');
    }
    if (!entry.deprecation().isEmpty()) {
      text.append(" Deprecated: ").append(entry.deprecation()).append('.');
    }
    switch (entry.status()) {
      case IN_FORCE -> {}
      case NO_EFFECT -> text.append(" Accepted, without effect.");
    }
    return text.toString();
  }
}
