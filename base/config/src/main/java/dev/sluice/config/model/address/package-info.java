/** Virtual, static, announced and floating addresses, with routes and routing rules. */
@NullMarked
package dev.sluice.config.model.address;

import org.jspecify.annotations.NullMarked;
