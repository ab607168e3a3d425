package dev.sluice.config.text;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.KeepalivedCompat;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The preprocessor of the configuration. It reads files and gives the parser one logical line at a
 * time, which is either a statement or a single brace.
 *
 * <p>Each line passes through these stages, in keepalived's order: comment removal, the condition
 * {@code @id}, variable definition, generators ({@code ~SEQ}, {@code ~LST}), variable expansion,
 * {@code include}, and splitting at braces. A stack of frames holds the open files, multi-line
 * variables and generators. Untrusted text, such as a block sent through the API, only has its
 * comments removed and its braces split.
 *
 * <p>{@code ConfigFile} creates one instance for each parse, and only the parsing thread uses it.
 */
public final class ConfigPreprocessor {
  private final StringPool pool = new StringPool();
  private final ConfigTranscript transcript = new ConfigTranscript();
  private final ConfigEnvironment environment;
  private final ReadBudget budget;
  private final DiagnosticCollector diagnostics;
  private final ConditionalId id;
  private final OtherSiteLineFilter otherSites;
  private ExpandedConfigRecorder expanded = ExpandedConfigRecorder.discarding();
  private final ConfigVariables definitions;
  private final SourceFileOpener files;
  private final CommentStripper comments;
  private final Deque<Frame> frames = new ArrayDeque<>();
  private final Deque<Residue> residue = new ArrayDeque<>();
  private final Deque<TracedText> pushedBack = new ArrayDeque<>();
  private @Nullable PendingDefinition pending;
  private long generated;
  private int expansionDepth;
  private @Nullable TracedText last;

  /**
   * Counts the lines that the preprocessor has interpreted. A block can be cached only if this
   * count does not change inside it.
   */
  private long interpreted;

  private boolean untrusted;
  private String mainFile = "";
  private SourceFileCursor currentSource =
      new SourceFileCursor(
          "",
          "",
          /* directory= */ null,
          /* real= */ null,
          /* includer= */ null,
          /* includedFrom= */ null,
          pool);

  /** A source of lines: a file, a multi-line variable or a generator. */
  private sealed interface Frame {
    SourceFileCursor source();

    record File(SourceFileCursor source) implements Frame {}

    record Lines(Deque<TracedText> lines, SourceFileCursor source) implements Frame {}

    record Iterations(LineGenerator generator, SourceFileCursor source) implements Frame {}
  }

  /** The rest of a line after a brace, which is read as the next line. */
  private record Residue(TracedText line, SourceFileCursor source) {}

  private record PendingDefinition(String name, List<TracedText> lines) {}

  public ConfigPreprocessor(
      ConfigEnvironment environment, DiagnosticCollector diagnostics, ReadBudget budget) {
    this.environment = environment;
    this.budget = budget;
    budget.follow(() -> currentSource);
    this.diagnostics = diagnostics;
    this.id = new ConditionalId(environment.configId());
    this.otherSites = new OtherSiteLineFilter(id, diagnostics);
    this.definitions = new ConfigVariables(environment, id, diagnostics);
    this.files = new SourceFileOpener(pool, diagnostics, budget);
    this.comments = new CommentStripper(pool, diagnostics);
  }

  /** Resolves included files below this directory instead of {@code /}. */
  public void includeFrom(Path root) {
    files.includeFrom(root);
  }

  /** Starts reading from a string. */
  public void open(String name, String text, @Nullable Path directory) {
    mainFile = name;
    frames.push(new Frame.File(files.text(name, text, directory)));
  }

  /**
   * Starts reading untrusted text. Only comments and braces are processed, so the text cannot reach
   * files or the environment, and cannot expand.
   */
  public void openUntrusted(String name, String text) {
    untrusted = true;
    open(name, text, null);
  }

  /** Returns whether the text is untrusted, so that only explicitly allowed keywords may appear. */
  public boolean isUntrusted() {
    return untrusted;
  }

  /** Reports forbidden content in untrusted text, and stops reading. */
  public void refuse(TextSpan at, String message, String remedy) {
    diagnostics.notAllowed(at, message, remedy);
    frames.clear();
    residue.clear();
    pushedBack.clear();
  }

  /**
   * Starts reading a file. Returns false after reporting that it cannot be read.
   *
   * @param name the file name to show in diagnostics
   * @param targetPath the path against which relative includes are resolved; usually the file
   *     itself
   */
  public boolean open(Path file, String name, Path targetPath) {
    mainFile = targetPath.toString();
    SourceFileCursor source = files.openMain(file, name, targetPath);
    if (source == null) {
      return false;
    }
    frames.push(new Frame.File(source));
    return true;
  }

  /**
   * At the end of the main file, continues with {@link ConfigEnvironment#companionOf the second
   * configuration file}, unless that was already included. If the main file defines instances or
   * services itself, an error is reported instead, because one file is often an old copy of the
   * other.
   *
   * @param complete whether the main file has instances or services
   * @return whether there are more lines to read
   */
  public boolean openCompanion(boolean complete) {
    Path other = untrusted ? null : environment.companionOf(mainFile).orElse(null);
    if (other == null || files.read().contains(other)) {
      return false;
    }
    files.read().opening(other);
    if (!KeepalivedCompat.hasSettings(other)) {
      return false;
    }
    if (complete) {
      diagnostics.error(
          null,
          "two-files",
          other + " is not read, because " + mainFile + " has instances or services of its own",
          "nothing of it runs",
          "add 'include " + other + "' to " + mainFile + ", or remove the file if it is outdated");
      return false;
    }
    return open(other, other.toString(), other);
  }

  public ConditionalId id() {
    return id;
  }

  /** Records the lines from here on, for {@link #expanded}. */
  public void recordExpansion() {
    expanded = ExpandedConfigRecorder.recording();
  }

  public ExpandedConfigRecorder expanded() {
    return expanded;
  }

  /** The lines that were read so far. */
  public ConfigTranscript transcript() {
    return transcript;
  }

  /** The files that have been opened or looked for. */
  public FileEditDetector filesRead() {
    return files.read();
  }

  /** Seeds {@code ${_RANDOM}}, for the keyword {@code random_seed}. */
  public void seed(long seed) {
    definitions.seed(seed);
  }

  /**
   * Sets the requirements of all later plain {@code include} lines, for the keyword {@code
   * include_check}.
   */
  public void includeCheck(boolean read, boolean match, boolean wildcardMatch, boolean braceMatch) {
    files.includeCheck(new IncludeFiles.Strictness(read, match, wildcardMatch, braceMatch));
  }

  /** Returns the line that was read last, for diagnostics about the end of the text. */
  public @Nullable TracedText last() {
    return last;
  }

  /**
   * Returns the current location in the file, or null in the middle of a line or of an expansion.
   */
  public BlockSourceRange.@Nullable Location location() {
    return pushedBack.isEmpty()
            && residue.isEmpty()
            && pending == null
            && frames.peek() instanceof Frame.File(SourceFileCursor source)
        ? new BlockSourceRange.Location(source, source.nextLine(), source.lineNumber(), interpreted)
        : null;
  }

  /** Pushes a line back, so that {@link #next} returns it again. */
  public void pushBack(TracedText line) {
    pushedBack.push(line);
  }

  public static boolean isOpen(TracedText line) {
    return line.length() == 1 && line.charAt(0) == '{';
  }

  public static boolean isClose(TracedText line) {
    return line.length() == 1 && line.charAt(0) == '}';
  }

  /**
   * Returns the next statement or single brace, or null at the end. It never returns a blank line.
   */
  public @Nullable TracedText next() {
    TracedText given = pushedBack.poll();
    if (given != null) {
      return given;
    }
    TracedText line = nextUnsplitLine();
    if (line == null) {
      return null;
    }
    line = splitBraces(line);
    last = line;
    expanded.read(line);
    return line;
  }

  /**
   * Splits a line at its first brace outside double quotes, and queues the rest as the next line.
   */
  private TracedText splitBraces(TracedText line) {
    String text = line.text();
    int brace = firstBrace(text, 0);
    if (brace < 0) {
      return line;
    }
    if (brace > 0 && text.charAt(brace) == '{' && text.charAt(brace - 1) == '$') {
      reportUndefinedVariable(line, brace);
    }
    int cut = brace == 0 ? 1 : brace;
    if (cut < text.length()) {
      TracedText rest = line.stripped(cut, text.length());
      if (!rest.isEmpty()) {
        residue.push(new Residue(rest, currentSource));
      }
    }
    return line.stripped(0, cut);
  }

  /**
   * Reports an undefined {@code ${NAME}}. As in keepalived, its braces then count as those of a
   * block.
   */
  private void reportUndefinedVariable(TracedText line, int brace) {
    int end = line.text().indexOf('}', brace);
    if (end < 0) {
      return;
    }
    TextSpan at = new TextSpan(line, brace - 1, end + 1);
    diagnostics.stray(StrayCharacters.UNDEFINED, at);
    diagnostics.error(
        at, "undefined-name", "", "keepalived takes the brace for the start of a block", "");
  }

  /** Returns the index of the next brace outside double quotes, or -1 if there is none. */
  static int firstBrace(String text, int from) {
    for (int i = from; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '{' || c == '}') {
        return i;
      }
      if (c == '"') {
        i = text.indexOf('"', i + 1);
        if (i < 0) {
          return -1;
        }
      }
    }
    return -1;
  }

  /** Returns the next preprocessed line before it is split at braces, or null at the end. */
  private @Nullable TracedText nextUnsplitLine() {
    while (true) {
      Residue behind = residue.poll();
      if (behind != null) {
        // The text after a brace is preprocessed as a line of its own.
        currentSource = behind.source();
        TracedText ready = preprocess(behind.line(), behind.source());
        if (ready != null) {
          return ready;
        }
        continue;
      }
      Frame frame = frames.peek();
      if (frame == null) {
        otherSites.end();
        return null;
      }
      TracedText line = nextRawLine(frame);
      if (line == null) {
        continue; // The frame was exhausted and has been popped.
      }
      if (pending != null) {
        continueDefinition(line);
        continue;
      }
      currentSource = frame.source();
      long before = interpreted;
      TracedText ready = line.isEmpty() ? null : preprocess(line, currentSource);
      if (frame instanceof Frame.File && interpreted == before) {
        transcript.addFrom(currentSource);
      } else if (ready != null) {
        budget.chargeCopy(ready);
        transcript.add(ready.text());
      }
      if (ready != null) {
        return ready;
      }
    }
  }

  private @Nullable TracedText nextRawLine(Frame frame) {
    return switch (frame) {
      case Frame.File(SourceFileCursor source) -> {
        if (!source.advance()) {
          frames.pop();
          yield null;
        }
        TracedText line = comments.strip(source);
        boolean continued =
            comments.continues()
                && (pending != null || ConfigVariables.definedNameLength(line.text()) > 0);
        yield continued ? line.withBackslash() : line;
      }
      case Frame.Lines(Deque<TracedText> lines, SourceFileCursor _) -> generated(lines.poll());
      case Frame.Iterations(LineGenerator generator, SourceFileCursor _) ->
          generated(generator.next(definitions));
    };
  }

  private @Nullable TracedText generated(@Nullable TracedText line) {
    if (line == null) {
      frames.pop();
      expansionDepth--;
      return null;
    }
    if (++generated > ExpansionLimits.MAX_GENERATED_LINES) {
      diagnostics.error(
          TextSpan.all(line),
          "too-many-lines",
          "definitions and generators produced more than "
              + ExpansionLimits.MAX_GENERATED_LINES
              + " lines",
          "nothing more is generated",
          "a definition must not contain itself");
      dropExpansions();
      return null;
    }
    return line;
  }

  private void dropExpansions() {
    frames.removeIf(frame -> !(frame instanceof Frame.File));
    expansionDepth = 0;
  }

  private void continueDefinition(TracedText line) {
    PendingDefinition open = pending;
    if (open == null) {
      return;
    }
    String text = line.text();
    boolean more = text.endsWith("\\");
    TracedText content = more ? line.substring(0, text.length() - 1).strip() : line;
    if (!content.isEmpty()) {
      budget.chargeCopy(content);
      open.lines().add(content);
    }
    if (!more || open.lines().size() > ExpansionLimits.MAX_LINES_PER_GENERATOR) {
      pending = null;
      definitions.define(new ConfigVariables.Definition(open.name(), open.lines(), true));
    }
  }

  /**
   * Applies conditions, definitions, generators, variables and includes to a line. Returns null if
   * nothing is left for the parser.
   */
  private @Nullable TracedText preprocess(TracedText raw, SourceFileCursor source) {
    if (untrusted) {
      return checkUntrusted(raw, source);
    }
    TracedText line = raw;
    if (otherSites.isDropping()) {
      interpreted++;
      line = otherSites.filter(line);
    }
    for (int round = 0; round < ExpansionLimits.MAX_EXPANSION_DEPTH; round++) {
      if (line.isEmpty()) {
        return null;
      }
      if (line.charAt(0) == '@') {
        interpreted++;
        line = conditional(line);
        if (line.isEmpty()) {
          return null;
        }
      }
      if (line.charAt(0) == '$') {
        int name = ConfigVariables.definedNameLength(line.text());
        if (name > 0) {
          interpreted++;
          define(line, name);
          return null;
        }
      }
      if (LineGenerator.opens(line.text())) {
        interpreted++;
        generate(line, source);
        return null;
      }
      if (line.text().indexOf('$') >= 0) {
        interpreted++;
        ConfigVariables.Expansion expansion = definitions.expand(line, source);
        if (expansion.changed()) {
          push(new Frame.Lines(new ArrayDeque<>(expansion.more()), source), line);
          line = CommentStripper.uncommented(expansion.text());
          if (!line.isEmpty() && "@~$".indexOf(line.charAt(0)) >= 0) {
            continue;
          }
        }
      }
      return line.isEmpty() || include(line, source) ? null : line;
    }
    return null;
  }

  /**
   * Checks a line of untrusted text. Syntax that the preprocessor would interpret in a file is
   * rejected instead of being taken literally, so an accepted block means the same when it is
   * copied into a file.
   */
  private @Nullable TracedText checkUntrusted(TracedText line, SourceFileCursor source) {
    String construct = findForbiddenConstruct(line.text(), source);
    if (construct == null) {
      return line;
    }
    refuse(
        TextSpan.all(line),
        construct + " are only allowed in the configuration file",
        "send the resulting lines instead");
    return null;
  }

  /** Returns the name of the preprocessor feature that this line uses, or null if it uses none. */
  private @Nullable String findForbiddenConstruct(String line, SourceFileCursor source) {
    if (line.charAt(0) == '@') {
      return "conditional lines";
    }
    if (LineGenerator.opens(line)) {
      return "~SEQ and ~LST";
    }
    if (line.charAt(0) == '$' || definitions.isUsedIn(line, source)) {
      return "variables";
    }
    return IncludeFiles.variant(line.split("[ \t\"]", 2)[0]) == null ? null : "includes";
  }

  private void push(Frame frame, TracedText cause) {
    if (frame instanceof Frame.Lines lines && lines.lines().isEmpty()) {
      return;
    }
    if (++expansionDepth > ExpansionLimits.MAX_EXPANSION_DEPTH) {
      diagnostics.error(
          TextSpan.all(cause),
          "expansion-too-deep",
          "definitions or generators contain one another more than "
              + ExpansionLimits.MAX_EXPANSION_DEPTH
              + " deep",
          "what they would still produce is dropped",
          "a definition must not contain itself");
      dropExpansions();
      return;
    }
    frames.push(frame);
  }

  /**
   * Evaluates the prefix {@code @id} or {@code @^id}, and returns what is left of the line. The ID
   * {@code sluice} always matches.
   */
  private TracedText conditional(TracedText line) {
    LineCondition condition = LineCondition.of(line.text());
    if (condition == null) {
      return line.substring(0, 0);
    }
    if (id.applies(condition, new TextSpan(line, 0, condition.length()))) {
      return condition.strip(line);
    }
    return id.namesSite(condition) ? otherSites.begin(condition, line) : line.substring(0, 0);
  }

  private void define(TracedText line, int nameLength) {
    String name = line.text().substring(1, 1 + nameLength);
    TracedText value = line.substring(nameLength + 2).strip();
    budget.chargeCopy(line);
    if (value.text().endsWith("\\")) {
      List<TracedText> lines = new ArrayList<>();
      TracedText first = value.substring(0, value.length() - 1).strip();
      if (!first.isEmpty()) {
        lines.add(first);
      }
      pending = new PendingDefinition(name, lines);
    } else {
      definitions.define(new ConfigVariables.Definition(name, List.of(value), false));
    }
  }

  private void generate(TracedText line, SourceFileCursor source) {
    LineGenerator generator = LineGenerator.parse(line, definitions, source, diagnostics);
    if (generator != null) {
      push(new Frame.Iterations(generator, source), line);
    }
  }

  /** If the line is an include, queues its files to be read next and returns true. */
  private boolean include(TracedText line, SourceFileCursor source) {
    List<SourceFileCursor> included = files.include(line, source);
    if (included == null) {
      return false;
    }
    interpreted++;
    for (SourceFileCursor file : included.reversed()) {
      frames.push(new Frame.File(file));
    }
    return true;
  }
}
