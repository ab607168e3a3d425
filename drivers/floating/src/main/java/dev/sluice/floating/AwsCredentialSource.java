package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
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

/**
 * Provides the AWS credentials with which {@link Ec2QueryClient} signs requests, on the thread of
 * the call. They come from {@code token_file} if that is configured, and otherwise from the
 * environment, {@code ~/.aws}, the container or the instance role.
 */
final class AwsCredentialSource {
  private final @Nullable Path file;
  private final InstanceMetadataClient metadata;
  private @Nullable AwsCredentialsProvider chain;

  AwsCredentialSource(FloatingAddress settings) {
    this.file = settings.access().tokenFile();
    this.metadata = InstanceMetadataClient.of(settings);
  }

  /**
   * Returns the current credentials. The SDK's error messages are not passed on, because they may
   * quote a line of a credentials file.
   */
  AwsCredentials get() throws CloudApiException {
    try {
      return (file == null ? chain() : ofFile(file)).resolveCredentials();
    } catch (RuntimeException _) {
      throw file == null
          ? new CloudApiException(
              Reason.UNAVAILABLE,
              "no AWS credentials in the environment, in ~/.aws or from an instance role at "
                  + metadata.base().getAuthority())
          : new CloudApiException(
              Reason.DENIED,
              "token_file "
                  + file
                  + " has to be readable, and have aws_access_key_id and aws_secret_access_key under [default]");
    }
  }

  private static AwsCredentialsProvider ofFile(Path file) throws CloudApiException {
    if (!Files.isRegularFile(file)) {
      throw new CloudApiException(
          Reason.DENIED, "token_file " + file + " is missing, or not a regular file");
    }
    ProfileFile profiles =
        ProfileFile.builder().content(file).type(ProfileFile.Type.CREDENTIALS).build();
    return ProfileCredentialsProvider.builder()
        .profileFile(profiles)
        .profileName("default")
        .build();
  }

  /**
   * Returns a provider chain like the SDK's default chain, which cannot be used because it has no
   * setting for the metadata endpoint. The chain refreshes credentials by itself.
   */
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
