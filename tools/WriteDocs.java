import dev.sluice.cli.help.ManualPages;
import dev.sluice.cli.help.ProblemDocs;
import dev.sluice.config.reference.KeywordReference;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes the generated pages of docs/. Run by ./dev docs. */
class WriteDocs {
  public static void main(String[] args) throws Exception {
    Path docs = Path.of(args[0], "docs", "reference");
    Files.writeString(docs.resolve("configuration.md"), KeywordReference.load().markdown());
    Files.writeString(docs.resolve("problems.md"), ProblemDocs.markdown());
    Files.writeString(docs.resolve("command-reference.md"), ManualPages.commandReference());
  }
}
