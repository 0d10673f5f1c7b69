@import io.ringdaemon.web.Finding
@import io.ringdaemon.web.page.RingPage
@import io.ringdaemon.web.health.Wording
@param RingPage page
@param Finding finding
@if(page.mayChange() && finding.forget().size() == 1 && page.asksBeforeForgetting().test(finding.forget().get(0)))
<p class="act"><a class="button danger" href="${page.confirm(finding.forget().get(0))}">Forget <bdi>${Wording.names(finding.forget())}…</bdi></a> <span>${finding.action()}</span></p>
@elseif(page.mayChange() && finding.forget().size() == 1)
<form method="post" action="${page.action()}" class="act">
<input type="hidden" name="expect" value="down">
<input type="hidden" name="from" value="page">
<button class="danger" name="forget" value="${finding.forget().get(0)}">Forget <bdi>${Wording.names(finding.forget())}</bdi></button>
<span>${finding.action()}</span>
</form>
@elseif(page.mayChange() && finding.forget().size() > 1)
<p class="act"><a class="button danger" href="?ask=down">Forget ${finding.forget().size()} instances…</a> <span>${finding.action()}</span></p>
@else
@template.advice(finding = finding)
@if(!finding.forget().isEmpty())@template.signIn(frame = page.frame(), purpose = "forget " + (finding.forget().size() == 1 ? Wording.names(finding.forget()) : "them"))@endif
@endif
