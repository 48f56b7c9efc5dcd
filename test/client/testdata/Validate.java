import java.nio.file.Files;
import java.nio.file.Path;
import org.mustangproject.validator.ZUGFeRDValidator;

/** Writes a report beside each file that is named. The validator takes long to start, so one run does all. */
class Validate {
  public static void main(String[] files) throws Exception {
    for (String file : files) {
      Files.writeString(Path.of(file + ".report"), new ZUGFeRDValidator().validate(file));
    }
  }
}
