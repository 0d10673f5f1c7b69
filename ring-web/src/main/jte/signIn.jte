@import io.ringdaemon.web.page.Frame
@param Frame frame
@param String purpose
@if(frame.visitor().maySignIn())
<p class="act"><a class="button" href="${"/sign-in"}">Sign in to <bdi>${purpose}</bdi></a> <span class="sub">Enter an operator's token as the password, with any user name.</span></p>
@else
<p class="sub">To <bdi>${purpose}</bdi>, use <a href="${"/docs/commands.md"}">the commands</a> as root on this host. This daemon has no accounts, so <a href="${"/docs/security.md#users-of-the-host"}">you may only read</a>. <code>ring-daemon init</code> creates an account with which you can sign in.</p>
@endif
