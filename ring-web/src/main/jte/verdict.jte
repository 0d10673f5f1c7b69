@import io.ringdaemon.web.page.RingPage
@param RingPage page
!{var finding = page.verdict().first();}
<section class="verdict ${finding.level().style()}" data-key="verdict" aria-label="Health">
@template.headline(finding = finding)
@if(!finding.command().isEmpty())
<pre class="text" tabindex="0" role="region" aria-label="Command">${finding.command()}</pre>
@endif
@template.action(page = page, finding = finding)
@if(!page.verdict().others().isEmpty())
<ul class="findings">
@for(var other : page.verdict().others())
@template.finding(finding = other, action = @`@template.action(page = page, finding = other)`)
@endfor
</ul>
@endif
</section>
