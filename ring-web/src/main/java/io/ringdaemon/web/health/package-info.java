/** What is wrong with a ring, in sentences. The pages and the API show the same findings. */
@NullMarked
package io.ringdaemon.web.health;

import org.jspecify.annotations.NullMarked;
