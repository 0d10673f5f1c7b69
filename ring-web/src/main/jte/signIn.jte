@param String purpose
<p class="act"><a class="button" href="${"/sign-in"}">Sign in to <bdi>${purpose}</bdi></a> <span class="sub">Enter an operator's token as the password, with any user name.</span></p>
