package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;

/** The credentials of {@code token_file}; without that line, those of the SDK's chain. */
final class AwsCredentialSource {
  private final @Nullable Path file;
  private final Metadata metadata;
  private @Nullable AwsCredentialsProvider chain;

  AwsCredentialSource(FloatingAddress settings) {
    this.file = settings.access().tokenFile();
    this.metadata = Metadata.of(settings);
  }

  /** The SDK's own messages may quote a line of a credentials file, so they are not passed on. */
  AwsCredentials get() throws Refusal {
    try {
      return (file == null ? chain() : ofFile(file)).resolveCredentials();
    } catch (RuntimeException _) {
      throw file == null
          ? new Refusal(
              Reason.UNAVAILABLE,
              "no AWS credentials in the environment, in ~/.aws or from an instance role at "
                  + metadata.base().getAuthority())
          : new Refusal(
              Reason.DENIED,
              "token_file "
                  + file
                  + " has to be readable, and have aws_access_key_id and aws_secret_access_key under [default]");
    }
  }

  private static AwsCredentialsProvider ofFile(Path file) throws Refusal {
    if (!Files.isRegularFile(file)) {
      throw new Refusal(Reason.DENIED, "token_file " + file + " is missing, or not a regular file");
    }
    ProfileFile profiles =
        ProfileFile.builder().content(file).type(ProfileFile.Type.CREDENTIALS).build();
    return ProfileCredentialsProvider.builder()
        .profileFile(profiles)
        .profileName("default")
        .build();
  }

  /** As the SDK's default, which has no setting for the metadata service. It renews by itself. */
  private AwsCredentialsProvider chain() {
    if (chain == null) {
      chain =
          AwsCredentialsProviderChain.builder()
              .reuseLastProviderEnabled(false)
              .credentialsProviders(
                  EnvironmentVariableCredentialsProvider.create(),
                  ProfileCredentialsProvider.builder()
                      .profileFile(ProfileFileSupplier.defaultSupplier())
                      .build(),
                  ContainerCredentialsProvider.builder().build(),
                  InstanceProfileCredentialsProvider.builder()
                      .endpoint(metadata.base().toString())
                      .build())
              .build();
    }
    return chain;
  }
}
