/**
 * The subcommands that manage credentials. {@code token} manages the tokens of the HTTP API, and
 * {@code sync-key} manages the key with which directors authenticate each other.
 */
@NullMarked
package dev.sluice.cli.security;

import org.jspecify.annotations.NullMarked;
